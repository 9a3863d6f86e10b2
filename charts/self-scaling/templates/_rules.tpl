{{/* Which sets of rules each program has: in the namespaces that are watched, and in that of
     the release. */}}
{{- define "self-scaling.grants" -}}
{{- $watched := dict -}}
{{- $own := dict -}}
{{- /* Live floors need the metrics API, also where Prometheus has the history. */}}
{{- $see := list "see" "measure" -}}
{{- if eq .Values.mode "standalone" -}}
{{- $_ := set $watched "standalone" (concat $see (list "follow" "bind" "release" "tell" "retell" "policies" "manage")) -}}
{{- $_ := set $own "standalone" (list "settings" "set" "tell" "retell") -}}
{{- else -}}
{{- $_ := set $watched "inference" (list "see" "bind" "release" "tell") -}}
{{- if .Values.controller.enabled }}{{ $_ := set $watched "controller" (concat $see (list "follow" "create" "release" "tell" "retell" "policies")) }}{{ end -}}
{{- if .Values.api.enabled }}{{ $_ := set $watched "api" (list "see" "manage") }}{{ end -}}
{{- if eq .Values.engine "argo" -}}
{{- range list "collector" "dataset" "trainer" "inference" "workflows" }}{{ $_ := set $own . (list "executor") }}{{ end -}}
{{- end -}}
{{- if .Values.prometheus.url }}{{ $_ := set $watched "collector" (list "see") }}
{{- else }}{{ $_ := set $own "collector" (append (get $own "collector" | default list) "readers") }}{{ end -}}
{{- /* The API leaves it to the controller to change anything here, if there is one. */}}
{{- $changes := list "submit" "stop" "set" -}}
{{- if .Values.api.enabled }}{{ $_ := set $own "api" (concat (list "runs" "await" "settings") (ternary list $changes .Values.controller.enabled)) }}{{ end -}}
{{- if .Values.controller.enabled }}{{ $_ := set $own "controller" (concat (list "runs" "run" "lead" "tell" "retell") (ternary $changes (list "submit") .Values.api.enabled)) }}{{ end -}}
{{- end -}}
{{- range $program, $sets := dict "standalone" (list "paused" "pause") "api" (list "paused" "pause") "controller" (list "paused") "inference" (list "paused") -}}
{{- if hasKey $watched $program }}{{ $_ := set $own $program (concat (get $own $program | default list) $sets) }}{{ end -}}
{{- end -}}
{{- /* Events count in the namespace of the release, too. They need the quotas, which standalone has anyway. */}}
{{- range $program, $sets := dict "standalone" (list "runEvents" "askEvents") "api" (list "askEvents") "controller" (list "runEvents") -}}
{{- if hasKey $watched $program -}}
{{- $_ := set $watched $program (concat (get $watched $program) $sets (ternary list (list "quotas") (eq $program "standalone"))) -}}
{{- if $.Values.watchNamespaces }}{{ $_ := set $own $program (concat (get $own $program) $sets) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- dict "watched" $watched "own" $own | toYaml -}}
{{- end -}}

{{/* What the sets allow: in the namespaces that are watched ... */}}
{{- define "self-scaling.rules.find" }}
# Which components there are, and what scales them. Of what else owns a pod only the name
# matters.
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [apps]
  resources: [deployments, statefulsets, replicasets]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [deployments/scale, statefulsets/scale]
  verbs: [get]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list]
- apiGroups: [keda.sh]
  resources: [scaledobjects]
  verbs: [get, list]
- apiGroups: [autoscaling.k8s.io]
  resources: [verticalpodautoscalers]
  verbs: [list]
- apiGroups: [argoproj.io]
  resources: [rollouts, rollouts/scale]
  verbs: [get]
{{- range .Values.discovery.scalables }}
- apiGroups: [{{ .group }}]
  resources: [{{ .resource }}, {{ .resource }}/scale]
  verbs: [get]
{{- end }}
{{- end }}

{{- define "self-scaling.rules.see" }}
{{- include "self-scaling.rules.find" . }}
# What is wanted for them, and the names that they were given.
- apiGroups: [self-scaling.github.io]
  resources: [scalingpolicies]
  verbs: [list]
{{- end }}

{{- define "self-scaling.rules.follow" }}
# What is looked at every minute is followed, and not listed again.
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [watch]
- apiGroups: [keda.sh]
  resources: [scaledobjects]
  verbs: [watch]
- apiGroups: [autoscaling.k8s.io]
  resources: [verticalpodautoscalers]
  verbs: [watch]
- apiGroups: [self-scaling.github.io]
  resources: [scalingpolicies]
  verbs: [watch]
{{- end }}

{{- define "self-scaling.rules.measure" }}
# What pods use.
- apiGroups: [metrics.k8s.io]
  resources: [pods]
  verbs: [list]
{{- end }}

{{- define "self-scaling.rules.bind" }}
# Whether a floor leaves room for others. A claim that is left from an earlier pod needs no quota.
- apiGroups: [""]
  resources: [resourcequotas, persistentvolumeclaims]
  verbs: [list]
# How far an off-peak minimum may go without blocking a node drain.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
{{- if not .Values.readOnly }}
# HPAs of ours.
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [create, update]
{{- end }}
{{- end }}

{{- define "self-scaling.rules.create" }}
{{- if not .Values.readOnly }}
# An HPA of ours that a run could not create.
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [create]
{{- end }}
{{- end }}

{{- define "self-scaling.rules.release" }}
{{- if not .Values.readOnly }}
# The floors, and taking them away. Nothing is written to a workload.
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [patch, delete]
- apiGroups: [keda.sh]
  resources: [scaledobjects]
  verbs: [patch]
{{- end }}
{{- end }}

{{- define "self-scaling.rules.tell" }}
# What people are told.
- apiGroups: [""]
  resources: [events]
  verbs: [create]
{{- end }}

{{- define "self-scaling.rules.retell" }}
# What people are told again is counted.
- apiGroups: [""]
  resources: [events]
  verbs: [patch]
{{- end }}

{{- define "self-scaling.rules.policies" }}
- apiGroups: [self-scaling.github.io]
  resources: [scalingpolicies]
  # A patch gives up our claims in managedFields, so that a policy from Git meets no conflict.
  verbs: [create, patch]
- apiGroups: [self-scaling.github.io]
  resources: [scalingpolicies/status]
  verbs: [patch]
{{- end }}

{{- define "self-scaling.rules.manage" }}
- apiGroups: [self-scaling.github.io]
  resources: [scalingpolicies]
  verbs: [get, create, patch]
{{- end }}

{{- define "self-scaling.rules.runEvents" }}
# Carrying out ScalingEvents.
- apiGroups: [self-scaling.github.io]
  resources: [scalingevents]
  verbs: [list, watch]
- apiGroups: [self-scaling.github.io]
  resources: [scalingevents/status]
  verbs: [patch]
{{- end }}

{{- define "self-scaling.rules.askEvents" }}
# ScalingEvents that people ask the REST API for.
- apiGroups: [self-scaling.github.io]
  resources: [scalingevents]
  verbs: [list, create, delete]
{{- end }}

{{- define "self-scaling.rules.quotas" }}
# Whether the pods of an event have room.
- apiGroups: [""]
  resources: [resourcequotas, persistentvolumeclaims]
  verbs: [list]
{{- end }}

{{- define "self-scaling.rules.forgetEvents" }}
# The events, whose status then tells of no floor.
- apiGroups: [self-scaling.github.io]
  resources: [scalingevents]
  verbs: [list]
- apiGroups: [self-scaling.github.io]
  resources: [scalingevents/status]
  verbs: [patch]
{{- end }}

{{- define "self-scaling.rules.restore" }}
# Every autoscaler that may bear a floor.
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list]
- apiGroups: [keda.sh]
  resources: [scaledobjects]
  verbs: [get, list]
- apiGroups: [autoscaling.k8s.io]
  resources: [verticalpodautoscalers]
  verbs: [list]
{{- include "self-scaling.rules.release" . }}
{{- include "self-scaling.rules.forgetEvents" . }}
# The policies, whose status then tells of no floor.
- apiGroups: [self-scaling.github.io]
  resources: [scalingpolicies]
  verbs: [list]
- apiGroups: [self-scaling.github.io]
  resources: [scalingpolicies/status]
  verbs: [patch]
{{- end }}

{{/* ... and in the namespace of the release. */}}
{{- define "self-scaling.own.executor" }}
# What Argo's executor reports from every pod of a Workflow.
- apiGroups: [argoproj.io]
  resources: [workflowtaskresults]
  verbs: [create, patch]
{{- end }}

{{- define "self-scaling.own.readers" }}
# Where the controller's pods are, which are asked for their readings.
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
{{- end }}

{{- /* Runs are Workflows, or the ConfigMaps that stand for them. */}}
{{- define "self-scaling.own.ofRuns" }}
{{- if eq .Values.engine "argo" }}
- apiGroups: [argoproj.io]
  resources: [workflows]
{{- else }}
- apiGroups: [""]
  resources: [configmaps]
{{- end }}
{{- end }}

{{- define "self-scaling.own.runs" }}
# Which runs there are.
{{- include "self-scaling.own.ofRuns" . }}
  verbs: [get, list]
{{- end }}

{{- define "self-scaling.own.await" }}
# Waiting for a run.
{{- include "self-scaling.own.ofRuns" . }}
  verbs: [watch]
{{- end }}

{{- define "self-scaling.own.submit" }}
# Starting runs.
{{- include "self-scaling.own.ofRuns" . }}
  verbs: [create]
{{- end }}

{{- define "self-scaling.own.stop" }}
# Stopping them.
{{- include "self-scaling.own.ofRuns" . }}
  verbs: [patch]
{{- end }}

{{- define "self-scaling.own.run" }}
{{- if eq .Values.engine "argo" }}
# Which pipelines somebody has suspended, and having Argo look again at those that are new.
- apiGroups: [argoproj.io]
  resources: [cronworkflows]
  verbs: [list, patch]
{{- else }}
# The steps of runs, what becomes of them, and runs that have ended long ago.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [list, watch, create, patch]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [watch, patch, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
{{- end }}
{{- end }}

{{- define "self-scaling.own.settings" }}
# The train values.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [self-scaling-train-values]
  verbs: [get]
{{- end }}

{{- define "self-scaling.own.set" }}
- apiGroups: [""]
  resources: [configmaps]
  verbs: [create]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [self-scaling-train-values]
  verbs: [patch]
{{- end }}

{{- define "self-scaling.own.paused" }}
# Whether all services are paused.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [self-scaling-pause]
  verbs: [get]
{{- end }}

{{- define "self-scaling.own.pause" }}
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [self-scaling-pause]
  verbs: [create, patch, delete]
{{- end }}

{{- define "self-scaling.own.runEvents" }}{{ include "self-scaling.rules.runEvents" . }}{{ end }}
{{- define "self-scaling.own.askEvents" }}{{ include "self-scaling.rules.askEvents" . }}{{ end }}
{{- define "self-scaling.own.tell" }}{{ include "self-scaling.rules.tell" . }}{{ end }}
{{- define "self-scaling.own.retell" }}{{ include "self-scaling.rules.retell" . }}{{ end }}

{{- define "self-scaling.own.lead" }}
# Which of the replicas leads.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ include "self-scaling.fullname" . }}-controller]
  verbs: [get, update]
{{- end }}

{{/* What people may do. The resources of the REST interface are in no cluster: rights on them
     are what its routes ask for. */}}
{{- define "self-scaling.users.viewer" }}
- apiGroups: [self-scaling.github.io]
  resources: [components, decisions, forecasts, history, models, policies, runs, scalingevents, services, status, trainflags]
  verbs: [get]
{{- end }}

{{- define "self-scaling.users.editor" }}
{{- include "self-scaling.users.viewer" . }}
- apiGroups: [self-scaling.github.io]
  resources: [models, policies, services, trainflags]
  verbs: [update]
- apiGroups: [self-scaling.github.io]
  resources: [runs, scalingevents]
  verbs: [create, delete]
- apiGroups: [self-scaling.github.io]
  resources: [data]
  verbs: [delete]
{{- end }}

{{- /* The same, and the policies in the cluster. */}}
{{- define "self-scaling.users.view" }}
{{- include "self-scaling.users.viewer" . }}
{{- include "self-scaling.users.policies" . }}
{{- end }}

{{- define "self-scaling.users.edit" }}
{{- include "self-scaling.users.editor" . }}
{{- include "self-scaling.users.policies" . }}
- apiGroups: [self-scaling.github.io]
  resources: [scalingevents, scalingpolicies]
  verbs: [create, update, patch, delete]
{{- end }}

{{- define "self-scaling.users.policies" }}
- apiGroups: [self-scaling.github.io]
  resources: [scalingevents, scalingpolicies]
  verbs: [get, list, watch]
- apiGroups: [self-scaling.github.io]
  resources: [scalingevents/status, scalingpolicies/status]
  verbs: [get]
{{- end }}

{{- define "self-scaling.own.remove" }}
# What is deleted when the release is: runs, whichever engine they ran on, and what else no
# chart knows of.
- apiGroups: [argoproj.io]
  resources: [workflows]
  verbs: [list, delete]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [list, delete]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ include "self-scaling.fullname" . }}-controller]
  verbs: [delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [""]
  resources: [pods]
  resourceNames:
  {{- range list "store" "api" "collector" "controller" "inference" }}
    - {{ include "self-scaling.fullname" $ }}-test-{{ . }}
  {{- end }}
  verbs: [delete]
{{- end }}
