{{/* The version in which the cluster serves MutatingAdmissionPolicies, or nothing. */}}
{{- define "self-scaling.mutatingPolicies" -}}
{{- if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" -}}v1
{{- else if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1beta1/MutatingAdmissionPolicy" -}}v1beta1
{{- end -}}
{{- end -}}

{{/* The program that can serve the webhook, or nothing. */}}
{{- define "self-scaling.keeper" -}}
{{- if eq .Values.mode "standalone" }}standalone{{ else if .Values.controller.enabled }}controller{{ end -}}
{{- end -}}

{{/* What keeps floors through a deployment: policy, webhook or none. The webhook's program may write its
     own configuration, so it is chosen only where a ValidatingAdmissionPolicy limits that. */}}
{{- define "self-scaling.keepFloors" -}}
{{- $way := get .Values.admissionPolicy "keepFloors" | default "auto" -}}
{{- if .Values.readOnly -}}none
{{- else if and (eq $way "webhook") (not (include "self-scaling.keeper" .)) -}}
{{- fail "admissionPolicy.keepFloors=webhook needs the controller, but controller.enabled is false" -}}
{{- else if ne $way "auto" -}}{{ $way }}
{{- else if not .Values.admissionPolicy.enabled -}}none
{{- else if include "self-scaling.mutatingPolicies" . -}}policy
{{- else if and (include "self-scaling.keeper" .) .Values.rbac.create (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) -}}webhook
{{- else -}}none
{{- end -}}
{{- end -}}

{{/* An upgrade with --reuse-values does not know this value. */}}
{{- define "self-scaling.webhookPort" -}}
{{- .Values.admissionPolicy.webhookPort | default 9443 | int -}}
{{- end -}}

{{/* Whether a program serves the webhook. Takes (list . program). */}}
{{- define "self-scaling.servesWebhook" -}}
{{- if and (eq (include "self-scaling.keepFloors" (first .)) "webhook") (eq (include "self-scaling.keeper" (first .)) (last .)) }}true{{ end -}}
{{- end -}}

{{- define "self-scaling.floors.metadata" -}}
name: {{ include "self-scaling.grant" (list . "floors") }}
labels:
  {{- include "self-scaling.labels" . | nindent 2 }}
  {{- include "self-scaling.selectorLabels" (list . "admission") | nindent 2 }}
  self-scaling.github.io/installation: {{ .Release.Namespace | quote }}
{{- end -}}

{{- define "self-scaling.floors.rules" -}}
- {apiGroups: [autoscaling], apiVersions: [v2], resources: [horizontalpodautoscalers], operations: [UPDATE], scope: Namespaced}
- {apiGroups: [keda.sh], apiVersions: [v1alpha1], resources: [scaledobjects], operations: [UPDATE], scope: Namespaced}
{{- end -}}

{{- define "self-scaling.floors.namespaces" -}}
{{- with .Values.watchNamespaces -}}
{matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}]}
{{- else -}}
{matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, kube-public, kube-node-lease]}]}
{{- end -}}
{{- end -}}

{{/* Only autoscalers of users that carry a record of this installation. KEDA copies a record to its HPA. */}}
{{- define "self-scaling.floors.conditions" -}}
- name: record
  expression: >-
    [object, oldObject].exists(o, has(o.metadata.annotations) && 'self-scaling.github.io/component' in o.metadata.annotations &&
    !('self-scaling.github.io/owned' in o.metadata.annotations) &&
    o.metadata.annotations[?'self-scaling.github.io/installation'].orValue({{ squote .Release.Namespace }}) == {{ squote .Release.Namespace }})
- name: no-copy
  expression: "!oldObject.metadata.?ownerReferences.orValue([]).exists(o, o.kind == 'ScaledObject')"
{{- end -}}
