{{- if and .Values.tests.enabled (eq .Values.mode "cluster") }}
# Proves with the account and the image of a step that the store answers, takes the
# credentials and keeps the promises that commits rest on.
apiVersion: v1
kind: Pod
metadata:
  {{- include "self-scaling.metadata" (list . "test" (printf "%s-test-store" (include "self-scaling.fullname" .))) | nindent 2 }}
  annotations:
    {{- with $.Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
    helm.sh/hook: test
    # They stay for helm test --logs.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  serviceAccountName: {{ include "self-scaling.serviceAccountName" (list . "dataset") }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  restartPolicy: Never
  activeDeadlineSeconds: 120
  {{- include "self-scaling.imagePullSecrets" . | nindent 2 }}
  securityContext:
    {{- include "self-scaling.podSecurityContext" . | nindent 4 }}
  containers:
    - name: store
      image: {{ include "self-scaling.image" (list . "dataset") }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [/bin/dataset]
      args: ["-probe", "-store=$(STORE_URL)"]
      env:
        {{- include "self-scaling.storeEnv" . | nindent 8 }}
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {memory: 128Mi}
      securityContext:
        {{- include "self-scaling.securityContext" . | nindent 8 }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        {{- include "self-scaling.storeVolumeMounts" . | nindent 8 }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- include "self-scaling.storeVolumes" . | nindent 4 }}
{{- end }}
