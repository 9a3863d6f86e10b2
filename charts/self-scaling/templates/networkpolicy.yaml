{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $cluster := eq .Values.mode "cluster" }}
# Nobody reaches our pods, and they reach the API server, and the store, Prometheus and what
# takes traces where they use them. What one program needs besides follows.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "self-scaling.metadata" (list . "network" (include "self-scaling.fullname" .)) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/part-of: self-scaling
      app.kubernetes.io/instance: {{ include "self-scaling.fullname" . }}
  policyTypes: [Ingress, Egress]
  egress:
    {{- if $policy.dns }}
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    {{- end }}
    - ports:
        {{- $ports := $policy.apiServerPorts }}
        {{- if $cluster }}{{ $ports = concat $ports $policy.storePorts }}{{ end }}
        {{- if .Values.prometheus.url }}{{ $ports = concat $ports $policy.prometheusPorts }}{{ end }}
        {{- if .Values.tracing.endpoint }}{{ $ports = concat $ports $policy.tracingPorts }}{{ end }}
        {{- with (.Values.login).issuer }}{{ $ports = append $ports (regexFind ":[0-9]+$" (urlParse .).host | trimPrefix ":" | default 443 | float64) }}{{ end }}
        {{- range $ports | uniq }}
        - {port: {{ . | int64 }}, protocol: TCP}
        {{- end }}
  ingress: []
{{- $readings := and $cluster .Values.controller.enabled (not .Values.prometheus.url) }}
{{- if $readings }}
---
# The collector asks every pod of the controller for its readings.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "self-scaling.metadata" (list . "collector") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "self-scaling.selectorLabels" (list . "workflows") | nindent 6 }}
      self-scaling.github.io/step: collector
  policyTypes: [Egress]
  egress:
    - ports:
        - {port: metrics, protocol: TCP}
      to:
        - podSelector:
            matchLabels:
              {{- include "self-scaling.selectorLabels" (list . "controller") | nindent 14 }}
{{- end }}
{{- $delegates := include "self-scaling.delegates" . }}
{{- if $delegates }}
---
# The API asks the controller for changes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "self-scaling.metadata" (list . "api" (printf "%s-changes" (include "self-scaling.fullname" .))) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "self-scaling.selectorLabels" (list . "api") | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        - {port: http, protocol: TCP}
      to:
        - podSelector:
            matchLabels:
              {{- include "self-scaling.selectorLabels" (list . "controller") | nindent 14 }}
{{- end }}
{{- range include "self-scaling.servers" . | fromYamlArray }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "self-scaling.metadata" (list $ .) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "self-scaling.selectorLabels" (list $ .) | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- if and $delegates (eq . "controller") }}
    - ports:
        - {port: http, protocol: TCP}
      from:
        - podSelector:
            matchLabels:
              {{- include "self-scaling.selectorLabels" (list $ "api") | nindent 14 }}
    {{- end }}
    - ports:
        - {port: http, protocol: TCP}
        - {port: metrics, protocol: TCP}
        {{- if and $.Values.api.keda.enabled (ne . "controller") }}
        - {port: keda, protocol: TCP}
        {{- end }}
      {{- with $policy.ingressFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if and $.Values.ingress.enabled $.Values.ingress.from (ne . "controller") }}
    - ports:
        - {port: http, protocol: TCP}
      from:
        {{- toYaml $.Values.ingress.from | nindent 8 }}
    {{- end }}
    {{- if and $readings (eq . "controller") }}
    - ports:
        - {port: metrics, protocol: TCP}
      from:
        - podSelector:
            matchLabels:
              {{- include "self-scaling.selectorLabels" (list $ "workflows") | nindent 14 }}
              self-scaling.github.io/step: collector
    {{- end }}
{{- end }}
{{- end }}
