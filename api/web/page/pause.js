// The brake: pausing one service or all of them.

import {html, useState} from './lib.js';
import * as client from './client.js';
import * as model from './model.js';
import {useServer, useWrite} from './data.js';
import {Dialog, toast} from './ui.js';

// Pause is the button that pauses or resumes the service of the component id or,
// without one, all services. changed is called afterwards.
export function Pause({id, paused, changed}) {
  const server = useServer();
  const write = useWrite(id?.namespace);
  const [asked, ask] = useState(null);
  if (!write || server.paused === undefined || (id && server.paused)) return null;
  const name = id ? `all workloads of group ${id.service}` : 'all workloads';
  // What the dialog has asked holds, also if somebody else is faster.
  const verb = asked?.verb ?? (paused ? 'Resume' : 'Pause');
  const confirm = async () => {
    ask({verb, busy: true});
    try {
      await client.change(verb === 'Pause' ? 'PUT' : 'DELETE', id ? `pause/${model.servicePath(id)}` : 'pause');
      ask(null);
      toast(`${verb}d ${name}.`);
      changed();
    } catch (error) {
      ask({verb, error});
    }
  };
  return html`<button type="button" onClick=${() => ask({verb})}>${verb} ${id ? 'group' : 'all'}</button>
    ${asked && html`<${Dialog} title=${`${verb} ${name}?`} confirm=${verb} busy=${asked.busy} error=${asked.error} onConfirm=${confirm} onCancel=${() => ask(null)}>
      <p>${verb === 'Pause' ? 'Within seconds, your autoscalers get their original minReplicas, CPU target and scale-down stabilization window back, and may then remove pods. Modes and other settings stay as they are. The pause lasts until you resume.'
        : 'Workloads in mode Auto get floors again with the next run.'}</p>
    <//>`}`;
}
