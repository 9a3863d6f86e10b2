{{/* Prices, for the savings and for the cost of events. Values of an earlier release lack them. */}}
{{- define "self-scaling.priceArgs" -}}
{{- range $key, $flag := dict "coreHour" "core-hour" "gibHour" "gib-hour" "currency" "currency" }}
{{- with get ($.Values.prices | default dict) $key }}
- {{ printf "--price-%s=%v" $flag . | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* Prices and login, for the program that serves the page. */}}
{{- define "self-scaling.pageArgs" -}}
{{- include "self-scaling.priceArgs" . }}
{{- if include "self-scaling.loginSecret" . }}
{{- $v := .Values.login }}
- {{ printf "--login-issuer=%s" $v.issuer | quote }}
- {{ printf "--login-client-id=%s" (required "login.clientID must be set with login.issuer" $v.clientID) | quote }}
- {{ printf "--login-url=%s" (required "login.url must be set with login.issuer" $v.url) | quote }}
{{- if hasKey $v "scopes" }}
- {{ printf "--login-scopes=%s" (join "," $v.scopes) | quote }}
{{- end }}
- --login-secrets=/etc/self-scaling/login
{{- end }}
{{- end }}

{{/* The name of the Secret of the login, or nothing without a login. */}}
{{- define "self-scaling.loginSecret" -}}
{{- if (.Values.login).issuer }}{{ required "login.existingSecret must be set with login.issuer" .Values.login.existingSecret }}{{ end }}
{{- end }}
