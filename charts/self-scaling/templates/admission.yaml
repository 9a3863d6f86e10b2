{{- /* What our accounts may write. Their Roles can only name kinds of objects and namespaces. With a
Workflow or a Job of its own making, the API or the controller could use every account and every Secret
of the namespace of the release. And where all namespaces are watched, those of Kubernetes itself are
among them. */}}
{{- if and .Values.admissionPolicy.enabled (not .Values.readOnly) (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) }}
{{- $starters := list }}
{{- $writers := list "standalone" }}
{{- if eq .Values.mode "cluster" }}
{{- if .Values.api.enabled }}{{ $starters = append $starters "api" }}{{ end }}
{{- if .Values.controller.enabled }}{{ $starters = append $starters "controller" }}{{ end }}
{{- $writers = append $starters "inference" }}
{{- end }}
{{- $policies := dict }}
{{- if $starters }}{{ $policies = include "self-scaling.admission" . | fromYaml }}{{ end }}
{{- if not .Values.watchNamespaces }}
{{- $policies = merge $policies (include "self-scaling.admissionElsewhere" . | fromYaml) }}
{{- end }}
{{- range $name, $spec := $policies }}
{{- $elsewhere := eq $name "kubernetes" }}
{{- $accounts := list }}
{{- range ternary $writers $starters $elsewhere }}
{{- $accounts = append $accounts (printf "system:serviceaccount:%s:%s" $.Release.Namespace (include "self-scaling.serviceAccountName" (list $ .))) }}
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "self-scaling.grant" (list $ $name) }}
  labels:
    {{- include "self-scaling.labels" $ | nindent 4 }}
    {{- include "self-scaling.selectorLabels" (list $ "admission") | nindent 4 }}
spec:
  matchConstraints:
    {{- if not $elsewhere }}
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ $.Release.Namespace }}}
    {{- end }}
    resourceRules:
      - {{- toYaml $spec.resources | nindent 8 }}
  matchConditions:
    - name: account
      expression: request.userInfo.username in {{ toJson $accounts }}
    {{- if $elsewhere }}
    - name: namespace
      expression: request.namespace.startsWith('kube-')
    {{- end }}
  validations:
    {{- toYaml $spec.validations | nindent 4 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "self-scaling.grant" (list $ $name) }}
  labels:
    {{- include "self-scaling.labels" $ | nindent 4 }}
    {{- include "self-scaling.selectorLabels" (list $ "admission") | nindent 4 }}
spec:
  policyName: {{ include "self-scaling.grant" (list $ $name) }}
  validationActions: [Deny]
{{- end }}
{{- end }}

{{- /* Floors that an earlier version has left there are given back. */}}
{{- define "self-scaling.admissionElsewhere" -}}
kubernetes:
  resources: {apiGroups: [autoscaling, keda.sh, self-scaling.github.io], apiVersions: ["*"], resources: [horizontalpodautoscalers, scaledobjects, scalingevents, scalingpolicies], operations: [CREATE, UPDATE, DELETE]}
  validations:
    - expression: >-
        oldObject != null && has(oldObject.metadata.annotations) && 'self-scaling.github.io/floor' in oldObject.metadata.annotations
      message: this account leaves the namespaces of Kubernetes itself alone
{{- end }}

{{- /* The policies for the namespace of the release, by name. dyn() lets CEL look at the fields that an object has. */}}
{{- define "self-scaling.admission" -}}
configmaps:
  resources: {apiGroups: [""], apiVersions: [v1], resources: [configmaps], operations: [CREATE, UPDATE, DELETE]}
  validations:
    - expression: >-
        [object, oldObject].all(m, m == null || m.metadata.name in ['self-scaling-train-values', 'self-scaling-pause'] ||
        has(m.metadata.labels) && 'self-scaling.github.io/run' in m.metadata.labels)
      message: this account may only write the ConfigMaps of runs and of the train values, and that of a pause
{{- if eq .Values.engine "argo" }}
{{- $templates := list }}
{{- range .Files.Get "files/pipelines.yaml" | fromYamlArray }}
{{- $templates = append $templates (printf "%s-%s" (include "self-scaling.fullname" $) .name) }}
{{- end }}
new-workflows:
  resources: {apiGroups: [argoproj.io], apiVersions: ["*"], resources: [workflows], operations: [CREATE]}
  validations:
    - expression: >-
        dyn(object.spec).all(key, key in ['workflowTemplateRef', 'arguments']) &&
        dyn(object.spec.workflowTemplateRef).all(key, key == 'name') &&
        object.spec.workflowTemplateRef.name in {{ toJson $templates }}
      message: this account may only create Workflows that refer to a WorkflowTemplate of self-scaling, and have nothing else but arguments
    - expression: >-
        !has(object.spec.arguments) || dyn(object.spec.arguments).all(key, key == 'parameters') &&
        object.spec.arguments.parameters.all(p, dyn(p).all(key, key in ['name', 'value']))
      message: this account may only create Workflows whose arguments are parameters with a value
    # Argo runs the templates that it finds in the status.
    - expression: "!has(object.status)"
      message: this account may only create Workflows without a status
old-workflows:
  resources: {apiGroups: [argoproj.io], apiVersions: ["*"], resources: [workflows, cronworkflows], operations: [UPDATE]}
  validations:
    - expression: >-
        dyn(object.spec).all(key, key == 'shutdown' || key in dyn(oldObject.spec) && dyn(object.spec)[key] == dyn(oldObject.spec)[key]) &&
        dyn(oldObject.spec).all(key, key in dyn(object.spec)) &&
        has(object.status) == has(oldObject.status) && (!has(object.status) || object.status == oldObject.status)
      message: this account may only stop Workflows, and must not change them otherwise
{{- else }}
{{- $images := list }}
{{- $stepAccounts := list }}
{{- range list "collector" "dataset" "trainer" "inference" "review" }}
{{- $images = append $images (include "self-scaling.image" (list $ .)) }}
{{- $stepAccounts = append $stepAccounts (include "self-scaling.serviceAccountName" (list $ .)) }}
{{- end }}
new-jobs:
  resources: {apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE]}
  validations:
    # The fields that self-scaling or the API server sets.
    - expression: >-
        dyn(object.spec.template.spec).all(key, key in ['activeDeadlineSeconds', 'containers', 'dnsPolicy', 'enableServiceLinks',
        'imagePullSecrets', 'nodeSelector', 'restartPolicy', 'schedulerName', 'securityContext', 'serviceAccount', 'serviceAccountName',
        'terminationGracePeriodSeconds', 'tolerations', 'volumes']) &&
        object.spec.template.spec.serviceAccountName in {{ toJson $stepAccounts }}
      message: this account may only create Jobs with the ServiceAccounts of the steps, and without access to the node
    - expression: >-
        object.spec.template.spec.containers.all(c, c.image in {{ toJson $images }} &&
        dyn(c.securityContext).all(key, key in ['allowPrivilegeEscalation', 'capabilities', 'readOnlyRootFilesystem']) &&
        !c.securityContext.allowPrivilegeEscalation && !has(c.securityContext.capabilities.add))
      message: this account may only create Jobs with the images of the steps, and without privileges
    - expression: >-
        object.spec.template.spec.volumes.all(v, has(v.emptyDir) || has(v.configMap) ||
        has(v.secret) && v.secret.secretName == {{ .Values.store.existingCASecret | squote }}) &&
        object.spec.template.spec.containers.all(c, !has(c.envFrom) && (!has(c.env) || c.env.all(e,
        !has(e.valueFrom) || !has(e.valueFrom.secretKeyRef) || e.valueFrom.secretKeyRef.name in {{ list .Values.store.existingSecret .Values.prometheus.existingSecret | compact | toJson }})))
      message: this account may only create Jobs that mount nothing of the node, and read no Secrets but those of the store and of Prometheus
{{- end }}
{{- end }}
