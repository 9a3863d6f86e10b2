{{- if .Values.tests.enabled }}
{{- $grants := include "self-scaling.grants" . | fromYaml }}
{{- range $program := list "api" "collector" "controller" "inference" "standalone" }}
{{- $watched := get $grants.watched $program | default list }}
{{- $own := get $grants.own $program | default list }}
{{- if or $watched $own }}
---
# Asks the API server, as the account of the {{ $program }}, whether it has the rights that
# it needs, and whether there are the resources that they are about.
apiVersion: v1
kind: Pod
metadata:
  {{- include "self-scaling.metadata" (list $ "test" (printf "%s-test-%s" (include "self-scaling.fullname" $) $program) (dict "sidecar.istio.io/inject" "false")) | nindent 2 }}
  annotations:
    {{- with $.Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
    helm.sh/hook: test
    # They stay for helm test --logs where an uninstall removes them.
    helm.sh/hook-delete-policy: before-hook-creation{{ if eq $program "standalone" }},hook-succeeded{{ end }}
spec:
  serviceAccountName: {{ include "self-scaling.serviceAccountName" (list $ $program) }}
  enableServiceLinks: false
  restartPolicy: Never
  activeDeadlineSeconds: 120
  {{- include "self-scaling.imagePullSecrets" $ | nindent 2 }}
  securityContext:
    {{- include "self-scaling.podSecurityContext" $ | nindent 4 }}
  containers:
    - name: rights
      {{- include "self-scaling.hookProgram" $ | nindent 6 }}
      args:
        - check
        {{- if and (has $program (list "inference" "standalone")) (ne (include "self-scaling.keepFloors" $) "none") }}
        - -admission
        {{- include "self-scaling.scopeArgs" $ | nindent 8 }}
        {{- end }}
        {{- /* The network policies keep the pod of a test from the API. */}}
        {{- if and (eq $program "standalone") (not $.Values.networkPolicy.enabled) }}
        - -health=http://{{ include "self-scaling.fullname" $ }}-standalone.{{ $.Release.Namespace }}.svc/v1/health
        {{- end }}
        {{- $rules := list }}
        {{- range $watched }}{{ $rules = concat $rules (include (printf "self-scaling.rules.%s" .) $ | fromYamlArray) }}{{ end }}
        {{- if $rules }}
        {{- range $.Values.watchNamespaces | default (list "") }}
        - {{ printf "-grant=%s=%s" . (toJson $rules) | quote }}
        {{- end }}
        {{- end }}
        {{- $rules = list }}
        {{- range $own }}{{ $rules = concat $rules (include (printf "self-scaling.own.%s" .) $ | fromYamlArray) }}{{ end }}
        {{- if $rules }}
        - {{ printf "-grant=%s=%s" $.Release.Namespace (toJson $rules) | quote }}
        {{- end }}
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {memory: 128Mi}
      securityContext:
        {{- include "self-scaling.securityContext" $ | nindent 8 }}
{{- end }}
{{- end }}
{{- end }}
