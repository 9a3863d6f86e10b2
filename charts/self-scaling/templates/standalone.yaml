{{- if eq .Values.mode "standalone" }}
{{- $login := include "self-scaling.loginSecret" . }}
{{- $v := .Values.standalone }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "self-scaling.metadata" (list . "standalone") | nindent 2 }}
spec:
  # The volume's folder has one writer.
  replicas: 1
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
