{{- $servers := include "self-scaling.servers" . | fromYamlArray }}
{{- if and .Values.metrics.serviceMonitor.enabled $servers }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "self-scaling.metadata" (list . "metrics" (include "self-scaling.fullname" .) .Values.metrics.serviceMonitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/part-of: self-scaling
      app.kubernetes.io/instance: {{ include "self-scaling.fullname" . }}
  endpoints:
    - port: metrics
      # The label namespace is that of a component.
      honorLabels: true
      interval: {{ .Values.metrics.serviceMonitor.interval }}
{{- end }}
{{- if and .Values.metrics.prometheusRule.enabled $servers }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "self-scaling.metadata" (list . "alerts" (include "self-scaling.fullname" .) .Values.metrics.prometheusRule.labels) | nindent 2 }}
spec:
  {{- $alerts := tpl (.Files.Get "files/alerts.yaml") . }}
  {{- with .Values.metrics.clusterLabel }}
  {{- $alerts = regexReplaceAll `\b(max|sum) by \(` $alerts (printf "${1} by (%s, " .) }}
  {{- $alerts = regexReplaceAll `\b(max|sum)\(` $alerts (printf "${1} by (%s) (" .) }}
  {{- end }}
  {{- $alerts | nindent 2 }}
{{- end }}
{{- if .Values.metrics.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "self-scaling.metadata" (list . "dashboard" (printf "%s-dashboard" (include "self-scaling.fullname" .)) .Values.metrics.dashboard.labels) | nindent 2 }}
data:
  self-scaling.json: |
    {{- $text := .Files.Get "files/dashboard.json" }}
    {{- with .Values.metrics.clusterLabel }}
    {{- /* Each query gets a matcher for a variable, which comes right after the data source. */}}
    {{- $text = regexReplaceAll `(selfscaling_\w+)([\[),])` $text "${1}{}${2}" }}
    {{- $dashboard := regexReplaceAll `(selfscaling_\w+)\{` $text (printf `${1}{%s=\"$$cluster\",` .) | fromJson }}
    {{- $variable := dict "name" "cluster" "type" "query" "refresh" 2 "datasource" (dict "type" "prometheus" "uid" "${datasource}") "query" (printf "label_values(selfscaling_components, %s)" .) }}
    {{- $_ := set $dashboard.templating "list" (concat (list (first $dashboard.templating.list) $variable) (rest $dashboard.templating.list)) }}
    {{- $text = toPrettyJson $dashboard }}
    {{- end }}
    {{- $text | nindent 4 }}
{{- end }}
