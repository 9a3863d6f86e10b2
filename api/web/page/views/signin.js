// Signing in, through the cluster's OIDC provider or with a token, and out again.

import {html, useEffect, useState} from '../lib.js';
import * as client from '../client.js';
import {toast} from '../ui.js';

const leftKey = 'self-scaling.signed-out';

function logIn() {
  client.setToken('');
  localStorage.removeItem(leftKey);
  location.assign(client.link(client.query('../login', {view: location.hash.slice(1)})));
}

// SignIn asks who the reader is. login says that the server has a provider, and
// again that a session has ended while this page was open: it is then renewed,
// unless the reader has signed out in another tab.
export function SignIn({retry, login, again}) {
  const [text, setText] = useState('');
  useEffect(() => { if (login && again && !localStorage.getItem(leftKey)) logIn(); }, []);
  const enter = e => {
    e.preventDefault();
    client.setToken(text);
    retry();
  };
  const form = html`<form onSubmit=${enter}>
    <p>Paste a Kubernetes token. It is sent only to this server, and forgotten when you close this tab.</p>
    <label for="token">Token</label>
    <input id="token" type="password" autocomplete="off" value=${text} onInput=${e => setText(e.currentTarget.value)} />
    ${client.hasToken() && html`<p class="bad-text" role="alert">The token was not accepted. It may have expired, or lack the audience self-scaling.</p>`}
    <p class="sub">The command <code>selfscale ui</code> opens this page without a token. To create one that can only read, run:
      <code class="command">kubectl -n self-scaling create token self-scaling-viewer --audience=self-scaling</code></p>
    <div class="dialog-actions"><button class="primary" type="submit" disabled=${text.trim() === ''}>Sign in</button></div>
  </form>`;
  return html`<div class="card sign-in"><h1>Sign in</h1>
    ${login ? html`<p>Your Kubernetes RBAC permissions decide what you can see and change here.</p>
      <p class="more after"><button type="button" class="primary" onClick=${logIn}>Sign in with your cluster account</button></p>
      <details class="as-table"><summary>Use a token instead</summary>${form}</details>` : form}
  </div>`;
}

export function SignOut({status}) {
  if (client.hasToken()) return html`<p><button type="button" onClick=${() => { client.setToken(''); location.reload(); }}>Forget the token</button></p>`;
  if (!status?.signedIn) return null;
  const leave = () => {
    localStorage.setItem(leftKey, 'yes');
    client.change('POST', '../logout').then(() => location.reload(), e => toast(e.message, 'bad'));
  };
  return html`<p class="menu-title">Signed in as ${status.user}</p><p><button type="button" onClick=${leave}>Sign out</button></p>`;
}
