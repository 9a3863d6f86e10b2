{{- if eq .Values.mode "standalone" }}
{{- $login := include "self-scaling.loginSecret" . }}
{{- $v := .Values.standalone }}
{{- /* With the policy OrderedReady, a StatefulSet never replaces a pod that is not Ready, whatever an upgrade
has corrected. Parallel does, but the field cannot be changed. So only a StatefulSet that is known to be new
gets it. Without a cluster to look at, as under Argo CD, that is never known. */}}
{{- $existing := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-standalone" (include "self-scaling.fullname" .)) }}
{{- $parallel := eq (dig "spec" "podManagementPolicy" "" $existing) "Parallel" }}
{{- if and (not $existing) .Values.rbac.create }}
{{- $parallel = not (empty (lookup "v1" "Namespace" "" "kube-system")) }}
{{- end }}
{{- /* An older one without a Ready pod is deleted before the upgrade, which then creates it again with the same
volume. Helm does that for a hook of the same name. Flux may refuse two objects of one name. */}}
{{- $flux := dig "metadata" "labels" "helm.toolkit.fluxcd.io/name" "" $existing }}
{{- if and $existing (not $parallel) (not (dig "status" "readyReplicas" 0 $existing)) (not $flux) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "self-scaling.metadata" (list . "standalone") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  replicas: 0
  serviceName: {{ include "self-scaling.fullname" . }}-standalone
  selector:
    matchLabels:
      {{- include "self-scaling.selectorLabels" (list . "replace") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "self-scaling.selectorLabels" (list . "replace") | nindent 8 }}
    spec:
      securityContext:
        {{- include "self-scaling.podSecurityContext" . | nindent 8 }}
      containers:
        - name: selfscale
          image: {{ include "self-scaling.image" (list . "standalone") }}
          resources:
            {{- toYaml $v.resources | nindent 12 }}
          securityContext:
            {{- include "self-scaling.securityContext" . | nindent 12 }}
---
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "self-scaling.metadata" (list . "standalone") | nindent 2 }}
spec:
  # The volume's folder has one writer.
  replicas: 1
  {{- if $parallel }}
  podManagementPolicy: Parallel
  {{- end }}
  serviceName: {{ include "self-scaling.fullname" . }}-standalone
  selector:
    matchLabels:
      {{- include "self-scaling.selectorLabels" (list . "standalone") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "self-scaling.labels" . | nindent 8 }}
        {{- include "self-scaling.selectorLabels" (list . "standalone") | nindent 8 }}
      {{- include "self-scaling.podAnnotations" . | nindent 6 }}
    spec:
      serviceAccountName: {{ include "self-scaling.serviceAccountName" (list . "standalone") }}
      enableServiceLinks: false
      {{- with $v.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- include "self-scaling.imagePullSecrets" . | nindent 6 }}
      securityContext:
        {{- include "self-scaling.podSecurityContext" . | nindent 8 }}
      containers:
        - name: selfscale
          image: {{ include "self-scaling.image" (list . "standalone") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          command: [/bin/selfscale]
          args:
            - serve
            {{- include "self-scaling.args" (list . "standalone") | nindent 12 }}
          {{- with printf "%s\n%s" (include "self-scaling.tracingEnv" .) (include "self-scaling.prometheusEnv" .) | trim }}
          env:
            {{- . | nindent 12 }}
          {{- end }}
          ports:
            - name: http
              containerPort: 8080
            - name: metrics
              containerPort: 9090
            {{- if include "self-scaling.servesWebhook" (list . "standalone") }}
            - name: admission
              containerPort: {{ include "self-scaling.webhookPort" . }}
            {{- end }}
            {{- if .Values.api.keda.enabled }}
            - name: keda
              containerPort: 9091
            {{- end }}
          startupProbe:
            httpGet: {path: /livez, port: http}
            failureThreshold: 120
            periodSeconds: 1
          # Training takes all processors for a while: slow is not dead.
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            timeoutSeconds: 5
          resources:
            {{- toYaml $v.resources | nindent 12 }}
          securityContext:
            {{- include "self-scaling.securityContext" . | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/self-scaling
            - name: tmp
              mountPath: /tmp
            {{- if $login }}
            - name: login
              mountPath: /etc/self-scaling/login
              readOnly: true
            {{- end }}
            {{- include "self-scaling.calendarVolumeMounts" . | nindent 12 }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- with $login }}
        - name: login
          secret:
            secretName: {{ . }}
        {{- end }}
        {{- include "self-scaling.calendarVolumes" . | nindent 8 }}
        {{- with $v.persistence.existingClaim }}
        - name: data
          persistentVolumeClaim:
            claimName: {{ . }}
        {{- end }}
      {{- with $v.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $v.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- if not $v.persistence.existingClaim }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $v.persistence.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $v.persistence.size }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "self-scaling.metadata" (list . "standalone") | nindent 2 }}
  {{- include "self-scaling.audience" . | nindent 2 }}
spec:
  selector:
    {{- include "self-scaling.selectorLabels" (list . "standalone") | nindent 4 }}
  ports:
    - name: http
      port: 80
      targetPort: http
    - name: metrics
      port: 9090
      targetPort: metrics
    {{- if .Values.api.keda.enabled }}
    - name: keda
      port: 9091
      targetPort: keda
    {{- end }}
{{- end }}
