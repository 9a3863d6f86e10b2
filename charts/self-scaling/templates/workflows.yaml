{{- /* Each pipeline of files/pipelines.yaml as Argo runs it: a WorkflowTemplate and, where the
pipeline has a schedule, a CronWorkflow.

The WorkflowTemplate holds everything that a run needs. The controller, a CronWorkflow, Argo's UI
and argo submit --from all start a run with a small Workflow that refers to it and gives arguments.

Argo replaces what is still in double braces after Helm. */}}
{{- if eq (include "self-scaling.argo" .) "true" }}
{{- range $p := .Files.Get "files/pipelines.yaml" | fromYamlArray }}
{{- $name := printf "%s-%s" (include "self-scaling.fullname" $) $p.name }}
{{- $metadata := include "self-scaling.metadata" (list $ "workflows" $name (set (include "self-scaling.argoLabels" $ | fromYaml) "self-scaling.github.io/pipeline" $p.name)) }}
{{- $labels := ($metadata | fromYaml).labels }}
{{- /* Without a title, the lists of Argo show the name of a run. */}}
{{- $texts := dict "workflows.argoproj.io/description" $p.description }}
{{- /* The id of the run; Identity in workflows/argo computes the same. Only the children of a
CronWorkflow have a scheduled time, and Argo fails on a variable that is not set, hence the ??. */}}
{{- $run := printf "{{=workflow.parameters['run-id'] != '' ? workflow.parameters['run-id'] : (workflow.scheduledTime ?? '') != '' ? '%s-' + replace(replace(workflow.scheduledTime ?? '', ':', ''), '+', '_') : workflow.name}}" $p.name }}
{{- /* The instant of the run, the same for all steps and all their attempts. */}}
{{- $now := "{{=workflow.parameters.now != '' ? workflow.parameters.now : workflow.scheduledTime ?? workflow.creationTimestamp.RFC3339}}" }}
{{- /* The steps that write a list of shards, which a later step fans out over. */}}
{{- $lists := list }}
{{- range $p.steps }}{{ with .fanOut }}{{ $lists = append $lists . }}{{ end }}{{ end }}
{{- /* The steps behind such a list, each with the step that wrote it. They look for the shards
under the run-id of that step: a Workflow that is resubmitted with --memoized may have another
run-id, but takes over the steps that succeeded. */}}
{{- $source := dict }}
{{- /* All steps, and whether one of them takes place although another has failed. */}}
{{- $steps := list }}
{{- $forgiving := false }}
{{- range $p.steps }}{{ $steps = append $steps .name }}{{ if .after }}{{ $forgiving = true }}{{ end }}{{ end }}
---
apiVersion: argoproj.io/v1alpha1
kind: WorkflowTemplate
metadata:
  {{- $metadata | nindent 2 }}
  annotations:
    {{- toYaml $texts | nindent 4 }}
spec:
  entrypoint: main
  {{- if not $.Values.controller.enabled }}
  onExit: exit
  {{- end }}
  arguments:
    parameters:
      - name: run-id
        value: ""
        description: "id of the run; repeating a run with the same id changes nothing. Empty: made of the scheduled time, else the Workflow's name"
      {{- range $p.parameters }}
      - name: {{ quote .name }}
        {{- if and (eq $p.name "full") (eq .name "backfill") }}
        value: {{ include "self-scaling.backfill" $ | quote }}
        {{- else }}
        value: {{ .default | quote }}
        {{- end }}
        description: {{ .description | quote }}
      {{- end }}
      - name: log-level
        value: info
        description: least level that the steps log
        enum: [debug, info, warn, error]
      - name: traceparent
        value: ""
        description: "W3C trace context that the steps belong to, where their traces are collected. Empty: a trace for each step"
  # Runs of one pipeline wait for each other, whoever starts them. Each run ends, and leaves the
  # cluster again.
  synchronization:
    mutexes: [{name: {{ $name }}}]
  parallelism: {{ $.Values.workflows.parallelism | int64 }}
  activeDeadlineSeconds: {{ index $.Values.workflows.deadlines $p.name | int64 }}
  ttlStrategy:
    secondsAfterSuccess: {{ $.Values.workflows.ttl.succeeded | int64 }}
    secondsAfterFailure: {{ $.Values.workflows.ttl.failed | int64 }}
  podGC: {strategy: OnPodSuccess, deleteDelayDuration: 600s}
  workflowMetadata:
    labels:
      {{- toYaml $labels | nindent 6 }}
    annotations:
      {{- toYaml $texts | nindent 6 }}
  podMetadata:
    {{- include "self-scaling.podAnnotations" $ | nindent 4 }}
    labels:
      {{- toYaml $labels | nindent 6 }}
  serviceAccountName: {{ include "self-scaling.serviceAccountName" (list $ "workflows") }}
  securityContext:
    {{- include "self-scaling.podSecurityContext" $ | nindent 4 }}
  {{- if $.Values.workflows.executorSecurityPatch }}
  {{- $restricted := `"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}}` }}
  podSpecPatch: '{"initContainers":[{"name":"init",{{ $restricted }}}],"containers":[{"name":"wait",{{ $restricted }}}]}'
  {{- end }}
  {{- include "self-scaling.imagePullSecrets" $ | nindent 2 }}
  {{- with $.Values.workflows.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $.Values.workflows.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- include "self-scaling.stepVolumes" $ | nindent 4 }}
  templates:
    - name: main
      dag:
        # A step or a shard that fails leaves those beside it alone.
        failFast: false
        {{- if $forgiving }}
        # Argo looks at the last steps, unless it is told: the run fails if any of these does.
        target: {{ join " " $steps }}
        {{- end }}
        tasks:
          {{- range $s := $p.steps }}
          {{- $after := or $s.dependsOn list }}
          {{- if and $s.fanOut (not (has $s.fanOut $after)) }}{{ $after = append $after $s.fanOut }}{{ end }}
          {{- range $after }}
          {{- if has . $lists }}{{ $_ := set $source $s.name . }}
          {{- else if index $source . }}{{ $_ := set $source $s.name (index $source .) }}{{ end }}
          {{- end }}
          - name: {{ quote $s.name }}
            template: {{ quote $s.name }}
            {{- range $s.after }}
            {{- /* Argo skips a fan-out without shards. */}}
            {{- $after = append $after (printf "(%s.Succeeded || %s.Failed || %s.Errored || %s.Skipped)" . . . .) }}
            {{- end }}
            {{- with $after }}
            depends: {{ join " && " . }}
            {{- end }}
            {{- with $s.fanOut }}
            withParam: "{{ "{{" }}tasks.{{ . }}.outputs.parameters.shards}}"
            {{- end }}
            {{- with index $source $s.name }}
            arguments:
              parameters:
                {{- if $s.fanOut }}
                - {name: shard, value: "{{ "{{item}}" }}"}
                {{- end }}
                - {name: run, value: "{{ "{{" }}tasks.{{ . }}.outputs.parameters.run}}"}
            {{- end }}
          {{- end }}
    {{- range $s := $p.steps }}
    {{- $program := or $s.job $s.name }}
    {{- $behind := index $source $s.name }}
    - name: {{ quote $s.name }}
      metadata:
        labels:
          self-scaling.github.io/step: {{ quote $s.name }}
        annotations:
          workflows.argoproj.io/progress: 0/1
          {{- if $s.fanOut }}
          # Argo fails a node whose name has anything but letters, digits, '-' and '.'.
          workflows.argoproj.io/display-name: "{{ $s.name }}-{{ "{{inputs.parameters.shard}}" }}"
          {{- end }}
      {{- if $behind }}
      inputs:
        parameters:
          {{- if $s.fanOut }}
          - name: shard
          {{- end }}
          - name: run
      {{- end }}
      {{- if has $s.name $lists }}
      # Without defaults: a step that succeeds and writes no list is broken, and nothing may go on
      # as if there had been no shard.
      outputs:
        parameters:
          - {name: shards, valueFrom: {path: /tmp/shards.json}}
          - {name: run, valueFrom: {path: /tmp/run}}
      {{- end }}
      serviceAccountName: {{ include "self-scaling.serviceAccountName" (list $ $program) }}
      activeDeadlineSeconds: {{ (index $.Values $program).activeDeadlineSeconds | int64 }}
      {{- with $s.attempts }}
      {{- include "self-scaling.retry" . | nindent 6 }}
      {{- end }}
      container:
        {{- include "self-scaling.container" (list $ $program (index $.Values $program).resources) | nindent 8 }}
        args:
          - -store=$(STORE_URL)
          - "-run={{ if $behind }}{{ "{{inputs.parameters.run}}" }}{{ else }}{{ $run }}{{ end }}"
          - -log-format=json
          - "-log-level={{ "{{workflow.parameters.log-level}}" }}"
          {{- if $s.fanOut }}
          - "-shard={{ "{{inputs.parameters.shard}}" }}"
          {{- end }}
          {{- if has $s.name $lists }}
          - -shards-file=/tmp/shards.json
          - -run-file=/tmp/run
          {{- end }}
          {{- include "self-scaling.args" (list $ $program) | nindent 10 }}
          {{- range $s.args }}
          - {{ . }}
          {{- end }}
          {{- $names := list }}
          {{- range $p.parameters }}{{ if has $program (or .jobs (list $program)) }}{{ $names = append $names .name }}{{ end }}{{ end }}
          {{- range sortAlpha $names }}
          - "-{{ . }}={{ if eq . "now" }}{{ $now }}{{ else }}{{ "{{" }}workflow.parameters.{{ . }}}}{{ end }}"
          {{- end }}
        env:
          {{- include "self-scaling.stepEnv" $ | nindent 10 }}
          {{- if eq $program "collector" }}
          {{- with include "self-scaling.prometheusEnv" $ }}
          {{- . | nindent 10 }}
          {{- end }}
          {{- end }}
          - name: TRACEPARENT
            value: "{{ "{{workflow.parameters.traceparent}}" }}"
    {{- end }}
    {{- if not $.Values.controller.enabled }}
    # The controller keeps the record of each run that ends. Without it, a pod at the end of every
    # run does. Argo fails a run whose exit handler fails; a record that cannot be kept is no reason
    # for that.
    - name: exit
      steps:
        - - {name: report, template: report, continueOn: {failed: true, error: true}}
    - name: report
      metadata:
        labels:
          self-scaling.github.io/step: report
      serviceAccountName: {{ include "self-scaling.serviceAccountName" (list $ "workflows") }}
      activeDeadlineSeconds: {{ $.Values.workflows.report.activeDeadlineSeconds | int64 }}
      {{- include "self-scaling.retry" 4 | nindent 6 }}
      container:
        {{- include "self-scaling.container" (list $ "controller" $.Values.workflows.report.resources) | nindent 8 }}
        args:
          - report
          - -store=$(STORE_URL)
          - "-run={{ $run }}"
          - -log-format=json
          - "-log-level={{ "{{workflow.parameters.log-level}}" }}"
          - -pipeline={{ $p.name }}
          - "-status={{ "{{workflow.status}}" }}"
          - "-failures={{ "{{workflow.failures}}" }}"
          - "-submitted={{ "{{workflow.creationTimestamp.RFC3339}}" }}"
          {{- range $p.parameters }}
          - "-parameter={{ .name }}={{ "{{" }}workflow.parameters.{{ .name }}}}"
          {{- end }}
        env:
          {{- include "self-scaling.stepEnv" $ | nindent 10 }}
    {{- end }}
{{- with index (include "self-scaling.schedules" $ | fromYaml) $p.name }}
{{- if .enabled }}
---
apiVersion: argoproj.io/v1alpha1
kind: CronWorkflow
metadata:
  {{- $metadata | nindent 2 }}
  annotations:
    {{- toYaml $texts | nindent 4 }}
spec:
  schedules:
    {{- toYaml .cron | nindent 4 }}
  timezone: {{ $.Values.schedules.timezone }}
  {{- /* Helm 4 refuses an upgrade if it owns a field that argo cron suspend has changed. */}}
  {{- if .suspend }}
  suspend: true
  {{- end }}
  startingDeadlineSeconds: {{ .startingDeadlineSeconds | int64 }}
  concurrencyPolicy: Forbid
  # The controller has three hours to keep the records of cycles.
  successfulJobsHistoryLimit: 12
  failedJobsHistoryLimit: 12
  workflowMetadata:
    labels:
      {{- toYaml $labels | nindent 6 }}
  workflowSpec:
    workflowTemplateRef:
      name: {{ $name }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* What the containers of all steps share. Takes (list . program resources). */}}
{{- define "self-scaling.container" -}}
{{- $root := index . 0 -}}
image: {{ include "self-scaling.image" (list $root (index . 1)) }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
# The last line of the log says why the program failed.
terminationMessagePolicy: FallbackToLogsOnError
# Without a command Argo asks the image's registry for it.
command: [/bin/{{ index . 1 }}]
{{- with index . 2 }}
resources:
  {{- toYaml . | nindent 2 }}
{{- end }}
securityContext:
  {{- include "self-scaling.securityContext" $root | nindent 2 }}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  {{- include "self-scaling.stepVolumeMounts" $root | nindent 2 }}
{{- end }}

{{- /* Tries a step again after a temporary failure, for which programs exit with 75, and after an
Error, as Argo calls a failure of the platform. Takes the number of attempts. */}}
{{- define "self-scaling.retry" -}}
retryStrategy:
  limit: {{ sub . 1 }}
  retryPolicy: Always
  expression: lastRetry.status == 'Error' || asInt(lastRetry.exitCode) == 75
  backoff: {duration: 10s, factor: 2, cap: 2m0s}
{{- end }}
