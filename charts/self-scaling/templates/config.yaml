{{- /* What the controller and the API have to know of this installation to start runs. Nobody can
change the ConfigMap, so its name changes with what it says. */}}
{{- if and (eq .Values.mode "cluster") (or .Values.controller.enabled .Values.api.enabled) }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "self-scaling.metadata" (list . "config" (include "self-scaling.configName" .)) | nindent 2 }}
immutable: true
data:
  installation.yaml: |
    {{- include "self-scaling.installation" . | nindent 4 }}
{{- end }}

{{- define "self-scaling.configName" -}}
{{ include "self-scaling.fullname" . }}-{{ include "self-scaling.installation" . | sha256sum | trunc 10 }}
{{- end }}

{{- define "self-scaling.installation" -}}
name: {{ include "self-scaling.fullname" . }}
engine: {{ .Values.engine }}
labels:
  {{- include "self-scaling.labels" . | nindent 2 }}
  {{- with include "self-scaling.argoLabels" . }}{{ . | nindent 2 }}{{ end }}
schedules:
  timezone: {{ .Values.schedules.timezone }}
  {{- include "self-scaling.schedules" . | nindent 2 }}
{{- with .Values.prometheus.url }}
prometheus: {{ . | quote }}
backfill: {{ $.Values.backfill }}
{{- end }}
training:
  {{- toYaml .Values.training | nindent 2 }}
retention:
  {{- toYaml .Values.retention | nindent 2 }}
parallelism: {{ .Values.workflows.parallelism | int64 }}
{{- if eq .Values.engine "jobs" }}
jobs:
  {{- range list "collector" "dataset" "trainer" "inference" "review" }}
  {{- $v := index $.Values . }}
  {{ . }}:
    image: {{ include "self-scaling.image" (list $ .) }}
    imagePullPolicy: {{ $.Values.image.pullPolicy }}
    serviceAccount: {{ include "self-scaling.serviceAccountName" (list $ .) }}
    args:
      {{- include "self-scaling.args" (list $ .) | fromYamlArray | toYaml | nindent 6 }}
    timeout: {{ $v.activeDeadlineSeconds | int64 }}s
    resources: {{ toJson $v.resources }}
    {{- if eq . "collector" }}
    {{- with include "self-scaling.prometheusEnv" $ }}
    env:
      {{- . | nindent 6 }}
    {{- end }}
    {{- end }}
  {{- end }}
env:
  {{- include "self-scaling.stepEnv" . | nindent 2 }}
{{- with include "self-scaling.stepVolumes" . | trim }}
volumes:
  {{- . | nindent 2 }}
volumeMounts:
  {{- include "self-scaling.stepVolumeMounts" $ | trim | nindent 2 }}
{{- end }}
{{- with include "self-scaling.imagePullSecrets" . }}
{{- . | nindent 0 }}
{{- end }}
podAnnotations: {{ toJson .Values.podAnnotations }}
podSecurityContext:
  {{- include "self-scaling.podSecurityContext" . | nindent 2 }}
nodeSelector: {{ toJson .Values.workflows.nodeSelector }}
tolerations: {{ toJson .Values.workflows.tolerations }}
{{- end }}
{{- end }}
