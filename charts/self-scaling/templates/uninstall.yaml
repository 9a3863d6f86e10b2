{{- if .Values.restore.enabled }}
{{- /* Gives every floor back and deletes the HPAs of ours. It runs before anything of the
release is deleted, so that a failure leaves the release as it was; and once more after, when
nobody is left with the right to write a floor or to start a run: then it first removes what
the programs have made by themselves, and takes the floors back that a run under way has
written meanwhile. All that it needs is made for it and goes with it, except for the Roles at the
end of this file. Each hook has objects of its own, because Argo CD before 3.3.3 skips one that
belongs to two. */}}
{{- $role := include "self-scaling.grant" (list . "uninstall") }}
{{- $hasRoles := and .Values.rbac.create .Values.watchNamespaces }}
{{- $accounts := list }}
{{- range $when, $job := dict "pre-delete" "restore" "post-delete" "remove" }}
{{- $hook := dict "helm.sh/hook" $when "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- /* An administrator's own Roles are bound to one account. */}}
{{- $shared := not $.Values.rbac.create }}
{{- $account := $.Values.restore.serviceAccount.name | default (printf "%s-%s" (include "self-scaling.fullname" $) (ternary "restore" $job $shared)) }}
{{- $accounts = append $accounts $account }}
{{- if not (or $.Values.restore.serviceAccount.name (and $shared (eq $job "remove"))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "self-scaling.metadata" (list $ "restore" $account) | nindent 2 }}
  annotations:
    {{- toYaml (merge (dict "helm.sh/hook-weight" "-10" "helm.sh/hook" (ternary "pre-delete,post-delete" $when $shared)) $hook $.Values.restore.serviceAccount.annotations) | nindent 4 }}
automountServiceAccountToken: true
{{- end }}
{{- if $.Values.rbac.create }}
{{- /* Events count in the namespace of the release, too. */}}
{{- if not (has $.Release.Namespace $.Values.watchNamespaces) }}
{{- $namespace := ternary "" $.Release.Namespace (empty $.Values.watchNamespaces) }}
{{- $kind := ternary "Role" "ClusterRole" (ne $namespace "") }}
{{- $name := include "self-scaling.grant" (list $ $job) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ $name }}
  {{- with $namespace }}
  namespace: {{ . }}
  {{- end }}
  labels:
    {{- include "self-scaling.labels" $ | nindent 4 }}
    {{- include "self-scaling.selectorLabels" (list $ "restore") | nindent 4 }}
  annotations:
    {{- toYaml (merge (dict "helm.sh/hook-weight" "-10") $hook) | nindent 4 }}
rules:
{{- include (ternary "self-scaling.rules.restore" "self-scaling.rules.forgetEvents" (eq $namespace "")) $ | indent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ $name }}
  {{- with $namespace }}
  namespace: {{ . }}
  {{- end }}
  labels:
    {{- include "self-scaling.labels" $ | nindent 4 }}
    {{- include "self-scaling.selectorLabels" (list $ "restore") | nindent 4 }}
  annotations:
    {{- toYaml (merge (dict "helm.sh/hook-weight" "-9") $hook) | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- if and (eq $job "remove") (eq $.Values.mode "cluster") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "self-scaling.metadata" (list $ "restore" (printf "%s-restore-own" (include "self-scaling.fullname" $))) | nindent 2 }}
  annotations:
    {{- toYaml (merge (dict "helm.sh/hook-weight" "-10") $hook) | nindent 4 }}
rules:
{{- include "self-scaling.own.remove" $ | indent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "self-scaling.metadata" (list $ "restore" (printf "%s-restore-own" (include "self-scaling.fullname" $))) | nindent 2 }}
  annotations:
    {{- toYaml (merge (dict "helm.sh/hook-weight" "-9") $hook) | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "self-scaling.fullname" $ }}-restore-own
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "self-scaling.metadata" (list $ "restore" (printf "%s-%s" (include "self-scaling.fullname" $) $job)) | nindent 2 }}
  annotations:
    {{- toYaml (merge (dict "helm.sh/hook-weight" "0") $hook) | nindent 4 }}
spec:
  activeDeadlineSeconds: {{ $.Values.restore.activeDeadlineSeconds | int64 }}
  backoffLimit: 4
  podFailurePolicy:
    rules:
      # What another attempt does not mend: wrong flags, rights that lack.
      - action: FailJob
        onExitCodes:
          containerName: restore
          operator: In
          values: [78]
  # One that failed can be asked why for a day.
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- /* A sidecar would keep the Job from ending. */}}
        {{- toYaml (set (include "self-scaling.labels" $ | fromYaml) "sidecar.istio.io/inject" "false") | nindent 8 }}
        {{- include "self-scaling.selectorLabels" (list $ "restore") | nindent 8 }}
      {{- include "self-scaling.podAnnotations" $ | nindent 6 }}
    spec:
      serviceAccountName: {{ $account }}
      enableServiceLinks: false
      restartPolicy: Never
      {{- include "self-scaling.imagePullSecrets" $ | nindent 6 }}
      securityContext:
        {{- include "self-scaling.podSecurityContext" $ | nindent 8 }}
      containers:
        - name: restore
          {{- include "self-scaling.hookProgram" $ | nindent 10 }}
          terminationMessagePolicy: FallbackToLogsOnError
          args:
            - restore
            {{- include "self-scaling.scopeArgs" $ | nindent 12 }}
            {{- if and (eq $job "remove") (eq $.Values.mode "cluster") }}
            - -remove={{ include "self-scaling.fullname" $ }}
            {{- end }}
            {{- if $hasRoles }}
            - -role={{ $role }}
            {{- if eq $job "remove" }}
            - -delete-role
            {{- end }}
            {{- end }}
            - -log-format=json
          resources:
            {{- toYaml $.Values.restore.resources | nindent 12 }}
          securityContext:
            {{- include "self-scaling.securityContext" $ | nindent 12 }}
      {{- with $.Values.restore.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.restore.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- /* The rights in the watched namespaces are no hooks: Helm could not create one in a namespace that has
been deleted, and the whole uninstall would fail. They are bound to accounts that exist only while the
hooks run. Helm keeps them for the last hook, which deletes them. */}}
{{- range $namespace := ternary .Values.watchNamespaces list (not (empty $hasRoles)) }}
{{- range $kind := list "Role" "RoleBinding" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ $role }}
  namespace: {{ $namespace }}
  labels:
    {{- include "self-scaling.labels" $ | nindent 4 }}
    {{- include "self-scaling.selectorLabels" (list $ "uninstall") | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
{{- if eq $kind "Role" }}
rules:
{{- include "self-scaling.rules.restore" $ | indent 2 }}
  # This Role itself, and its binding.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles]
    resourceNames: [{{ $role }}]
    verbs: [get, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    resourceNames: [{{ $role }}]
    verbs: [patch, delete]
{{- else }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $role }}
subjects:
  {{- range uniq $accounts }}
  - kind: ServiceAccount
    name: {{ . }}
    namespace: {{ $.Release.Namespace }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
