{{- /* The controller and the API differ in little. */}}
{{- if eq .Values.mode "cluster" }}
{{- range $program := list "controller" "api" }}
{{- $v := index $.Values $program }}
{{- if $v.enabled }}
{{- $certificate := ternary $.Values.api.tls.existingSecret "" (eq $program "api") }}
{{- $readOnly := ternary $.Values.api.readOnlySecret "" (eq $program "api") }}
{{- $login := ternary (include "self-scaling.loginSecret" $) "" (eq $program "api") }}
{{- $asks := and (eq $program "api") (include "self-scaling.delegates" $) }}
{{- $storeEnv := include "self-scaling.storeEnv" (dict "Values" $.Values "readOnlySecret" $readOnly) }}
{{- /* Floors expire though the Secret of the store is missing: the controller starts without it. */}}
{{- $withoutSecret := and (eq $program "controller") $.Values.store.credentials }}
{{- if $withoutSecret }}{{ $storeEnv = replace "secretKeyRef:" "secretKeyRef:\n      optional: true" $storeEnv }}{{ end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "self-scaling.metadata" (list $ $program) | nindent 2 }}
spec:
  replicas: {{ $v.replicas }}
  selector:
    matchLabels:
      {{- include "self-scaling.selectorLabels" (list $ $program) | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  template:
    metadata:
      labels:
        {{- include "self-scaling.labels" $ | nindent 8 }}
        {{- include "self-scaling.selectorLabels" (list $ $program) | nindent 8 }}
      annotations:
        {{- toYaml (merge (dict "kubectl.kubernetes.io/default-container" $program) $.Values.podAnnotations) | nindent 8 }}
    spec:
      serviceAccountName: {{ include "self-scaling.serviceAccountName" (list $ $program) }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      {{- with $v.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- include "self-scaling.imagePullSecrets" $ | nindent 6 }}
      securityContext:
        {{- include "self-scaling.podSecurityContext" $ | nindent 8 }}
      containers:
        - name: {{ $program }}
          image: {{ include "self-scaling.image" (list $ $program) }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          command: ["/bin/{{ $program }}"]
          args:
            {{- include "self-scaling.args" (list $ $program) | nindent 12 }}
          env:
            {{- $storeEnv | nindent 12 }}
            {{- with and (eq $program "controller") $.Values.prometheus.loadMetrics (include "self-scaling.prometheusEnv" $) }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with include "self-scaling.tracingEnv" $ }}
            {{- . | nindent 12 }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8080
            - name: metrics
              containerPort: 9090
            {{- if include "self-scaling.servesWebhook" (list $ $program) }}
            - name: admission
              containerPort: {{ include "self-scaling.webhookPort" $ }}
            {{- end }}
            {{- if and (eq $program "api") $v.keda.enabled }}
            - name: keda
              containerPort: 9091
            {{- end }}
          startupProbe:
            httpGet: {path: /livez, port: http{{ if $certificate }}, scheme: HTTPS{{ end }}}
            failureThreshold: 120
            periodSeconds: 1
          # On a busy node, a restart would only add work.
          livenessProbe:
            httpGet: {path: /livez, port: http{{ if $certificate }}, scheme: HTTPS{{ end }}}
            periodSeconds: 10
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {path: /readyz, port: http{{ if $certificate }}, scheme: HTTPS{{ end }}}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            {{- toYaml $v.resources | nindent 12 }}
          securityContext:
            {{- include "self-scaling.securityContext" $ | nindent 12 }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            {{- if $login }}
            - name: login
              mountPath: /etc/self-scaling/login
              readOnly: true
            {{- end }}
            - name: config
              mountPath: /etc/self-scaling/config
              readOnly: true
            {{- if $certificate }}
            - name: tls
              mountPath: /etc/self-scaling/tls
              readOnly: true
            {{- end }}
            {{- if $asks }}
            - name: controller
              mountPath: /var/run/secrets/self-scaling
              readOnly: true
            {{- end }}
            {{- if $withoutSecret }}
            - name: store
              mountPath: /etc/self-scaling/store
              readOnly: true
            {{- end }}
            {{- include "self-scaling.storeVolumeMounts" $ | nindent 12 }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- with $login }}
        - name: login
          secret:
            secretName: {{ . }}
        {{- end }}
        - name: config
          configMap:
            name: {{ include "self-scaling.configName" $ }}
        {{- with $certificate }}
        - name: tls
          secret:
            secretName: {{ . }}
        {{- end }}
        {{- if $asks }}
        - name: controller
          projected:
            sources:
              - serviceAccountToken:
                  audience: self-scaling-controller
                  path: token
        {{- end }}
        {{- if $withoutSecret }}
        - {{- include "self-scaling.storeSecret" $ | nindent 10 }}
        {{- end }}
        {{- include "self-scaling.storeVolumes" $ | nindent 8 }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "self-scaling.selectorLabels" (list $ $program) | nindent 14 }}
        {{- end }}
      {{- with $v.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $v.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "self-scaling.metadata" (list $ $program) | nindent 2 }}
  {{- if eq $program "api" }}{{ include "self-scaling.audience" $ | nindent 2 }}{{ end }}
spec:
  type: {{ dig "service" "type" "ClusterIP" $v }}
  selector:
    {{- include "self-scaling.selectorLabels" (list $ $program) | nindent 4 }}
  ports:
    {{- if eq $program "api" }}
    - name: http
      port: {{ $v.service.port }}
      targetPort: http
      # kubectl selfscale looks here.
      appProtocol: {{ ternary "https" "http" (ne $certificate "") }}
    {{- else }}
    # The API asks for changes here.
    - name: http
      port: 80
      targetPort: http
    {{- end }}
    - name: metrics
      port: 9090
      targetPort: metrics
    {{- if and (eq $program "api") $v.keda.enabled }}
    - name: keda
      port: 9091
      targetPort: keda
    {{- end }}
{{- if $v.pdb.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "self-scaling.metadata" (list $ $program) | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "self-scaling.selectorLabels" (list $ $program) | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
