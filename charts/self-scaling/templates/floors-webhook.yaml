{{- /* Keeps floors through a deployment, where the cluster serves no MutatingAdmissionPolicies. */}}
{{- if eq (include "self-scaling.keepFloors" .) "webhook" }}
{{- $program := include "self-scaling.keeper" . }}
{{- $name := include "self-scaling.grant" (list . "floors") }}
{{- $account := include "self-scaling.serviceAccountName" (list . $program) }}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
  annotations:
    # Otherwise AKS adds terms to the namespaceSelector, and Helm 4 then refuses every upgrade and rollback.
    admissions.enforcer/disabled: "true"
webhooks:
  - name: floors.self-scaling.github.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 2
    # Each pod adds its own certificate to the caBundle.
    clientConfig:
      service: {namespace: {{ .Release.Namespace | quote }}, name: {{ include "self-scaling.fullname" . }}-admission, port: 443}
    namespaceSelector: {{ include "self-scaling.floors.namespaces" . }}
    rules:
      {{- include "self-scaling.floors.rules" . | nindent 6 }}
    matchConditions:
      {{- include "self-scaling.floors.conditions" . | nindent 6 }}
      # With this option, self-scaling marks its own writes that must not wait for the webhook.
      - name: not-past
        expression: "!(request.options.?fieldManager.orValue('') == 'self-scaling' && request.options.?fieldValidation.orValue('') == 'Warn')"
---
apiVersion: v1
kind: Service
metadata:
  {{- include "self-scaling.metadata" (list . "admission") | nindent 2 }}
spec:
  selector:
    {{- include "self-scaling.selectorLabels" (list . $program) | nindent 4 }}
  ports:
    - name: https
      port: 443
      targetPort: admission
{{- if .Values.networkPolicy.enabled }}
---
# No selector can name the API server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "self-scaling.metadata" (list . "admission") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "self-scaling.selectorLabels" (list . $program) | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: admission, protocol: TCP}
{{- end }}
{{- if .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [{{ $name }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- if and .Values.admissionPolicy.enabled (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) }}
---
# With other rules, the webhook would see and change every object of the cluster.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [admissionregistration.k8s.io], apiVersions: [v1], resources: [mutatingwebhookconfigurations], operations: [UPDATE]}
  matchConditions:
    - name: account
      expression: request.userInfo.username in {{ printf "system:serviceaccount:%s:%s" .Release.Namespace $account | list | toJson }}
  validations:
    - expression: >-
        size(object.webhooks) == 1 && [dyn(object.webhooks[0])].all(now, [dyn(oldObject.webhooks[0])].all(was,
        size(now) == size(was) && was.all(key, key == 'clientConfig' || now[key] == was[key]) &&
        was.clientConfig.all(key, key == 'caBundle' || now.clientConfig[key] == was.clientConfig[key])))
      message: this account may only change the caBundle of its webhook
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
{{- end }}
