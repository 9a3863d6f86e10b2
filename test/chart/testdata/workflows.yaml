---
apiVersion: argoproj.io/v1alpha1
kind: WorkflowTemplate
metadata:
  annotations:
    workflows.argoproj.io/description: Measures, trains, forecasts and decides.
  labels:
    app.kubernetes.io/component: workflows
    app.kubernetes.io/instance: self-scaling
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: self-scaling
    app.kubernetes.io/part-of: self-scaling
    app.kubernetes.io/version: 0.4.0
    helm.sh/chart: self-scaling-0.4.0
    self-scaling.github.io/pipeline: full
  name: self-scaling-full
  namespace: scaling
spec:
  activeDeadlineSeconds: 18000
  arguments:
    parameters:
    - description: 'id of the run; repeating a run with the same id changes nothing.
        Empty: made of the scheduled time, else the Workflow''s name'
      name: run-id
      value: ""
    - description: the instant for which the run is made, RFC 3339; repeating a run
        with the same instant gives the same result
      name: now
      value: ""
    - description: 'how far back usage is read, as 336h, which needs a source that
        knows the past. Empty: only what is missing since the last run'
      name: backfill
      value: ""
    - description: least level that the steps log
      enum:
      - debug
      - info
      - warn
      - error
      name: log-level
      value: info
    - description: 'W3C trace context that the steps belong to, where their traces
        are collected. Empty: a trace for each step'
      name: traceparent
      value: ""
  entrypoint: main
  parallelism: 4
  podGC:
    deleteDelayDuration: 600s
    strategy: OnPodSuccess
  podMetadata:
    labels:
      app.kubernetes.io/component: workflows
      app.kubernetes.io/instance: self-scaling
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: self-scaling
      app.kubernetes.io/part-of: self-scaling
      app.kubernetes.io/version: 0.4.0
      helm.sh/chart: self-scaling-0.4.0
      self-scaling.github.io/pipeline: full
  podSpecPatch: '{"initContainers":[{"name":"init","securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}}}],"containers":[{"name":"wait","securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}}}]}'
  securityContext:
    fsGroup: 65532
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  serviceAccountName: self-scaling-workflows
  synchronization:
    mutexes:
    - name: self-scaling-full
  templates:
  - dag:
      failFast: false
      tasks:
      - name: collector
        template: collector
      - depends: collector
        name: dataset
        template: dataset
      - arguments:
          parameters:
          - name: shard
            value: '{{item}}'
          - name: run
            value: '{{tasks.dataset.outputs.parameters.run}}'
        depends: dataset
        name: trainer
        template: trainer
        withParam: '{{tasks.dataset.outputs.parameters.shards}}'
      - arguments:
          parameters:
          - name: run
            value: '{{tasks.dataset.outputs.parameters.run}}'
        depends: trainer
        name: commit
        template: commit
      - arguments:
          parameters:
          - name: run
            value: '{{tasks.dataset.outputs.parameters.run}}'
        depends: commit
        name: inference
        template: inference
    name: main
  - activeDeadlineSeconds: 300
    container:
      args:
      - -store=$(STORE_URL)
      - '-run={{=workflow.parameters[''run-id''] != '''' ? workflow.parameters[''run-id'']
        : (workflow.scheduledTime ?? '''') != '''' ? ''full-'' + replace(replace(workflow.scheduledTime
        ?? '''', '':'', ''''), ''+'', ''_'') : workflow.name}}'
      - -log-format=json
      - -log-level={{workflow.parameters.log-level}}
      - -cluster
      - -controller=app.kubernetes.io/part-of=self-scaling,app.kubernetes.io/instance=self-scaling,app.kubernetes.io/component=controller
      - -namespace=scaling
      - -labels=aeros,assist-iot,aeros-orchestrator,recommended
      - -backfill={{workflow.parameters.backfill}}
      - '-now={{=workflow.parameters.now != '''' ? workflow.parameters.now : workflow.scheduledTime
        ?? workflow.creationTimestamp.RFC3339}}'
      command:
      - /bin/collector
      env:
      - name: STORE_URL
        valueFrom:
          secretKeyRef:
            key: STORE_URL
            name: self-scaling-s3
      - name: AWS_ACCESS_KEY_ID
        valueFrom:
          secretKeyRef:
            key: AWS_ACCESS_KEY_ID
            name: self-scaling-s3
      - name: AWS_SECRET_ACCESS_KEY
        valueFrom:
          secretKeyRef:
            key: AWS_SECRET_ACCESS_KEY
            name: self-scaling-s3
      - name: TRAIN_HISTORY_DAYS
        valueFrom:
          configMapKeyRef:
            key: History_data
            name: self-scaling-train-values
            optional: true
      - name: TRAIN_FUTURE_DAYS
        valueFrom:
          configMapKeyRef:
            key: Future_data
            name: self-scaling-train-values
            optional: true
      - name: TRACEPARENT
        value: '{{workflow.parameters.traceparent}}'
      image: ghcr.io/self-scaling/collector:0.4.0
      imagePullPolicy: IfNotPresent
      resources:
        limits:
          memory: 256Mi
        requests:
          cpu: 10m
          memory: 64Mi
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
      - mountPath: /tmp
        name: tmp
    metadata:
      annotations:
        workflows.argoproj.io/progress: 0/1
      labels:
        self-scaling.github.io/step: collector
    name: collector
    retryStrategy:
      backoff:
        cap: 2m0s
        duration: 10s
        factor: 2
      expression: lastRetry.status == 'Error' || asInt(lastRetry.exitCode) == 75
      limit: 3
      retryPolicy: Always
    serviceAccountName: self-scaling-collector
  - activeDeadlineSeconds: 1800
    container:
      args:
      - -store=$(STORE_URL)
      - '-run={{=workflow.parameters[''run-id''] != '''' ? workflow.parameters[''run-id'']
        : (workflow.scheduledTime ?? '''') != '''' ? ''full-'' + replace(replace(workflow.scheduledTime
        ?? '''', '':'', ''''), ''+'', ''_'') : workflow.name}}'
      - -log-format=json
      - -log-level={{workflow.parameters.log-level}}
      - -shards-file=/tmp/shards.json
      - -run-file=/tmp/run
      - '-now={{=workflow.parameters.now != '''' ? workflow.parameters.now : workflow.scheduledTime
        ?? workflow.creationTimestamp.RFC3339}}'
      command:
      - /bin/dataset
      env:
      - name: STORE_URL
        valueFrom:
          secretKeyRef:
            key: STORE_URL
            name: self-scaling-s3
      - name: AWS_ACCESS_KEY_ID
        valueFrom:
          secretKeyRef:
            key: AWS_ACCESS_KEY_ID
            name: self-scaling-s3
      - name: AWS_SECRET_ACCESS_KEY
        valueFrom:
          secretKeyRef:
            key: AWS_SECRET_ACCESS_KEY
            name: self-scaling-s3
      - name: TRAIN_HISTORY_DAYS
        valueFrom:
          configMapKeyRef:
            key: History_data
            name: self-scaling-train-values
            optional: true
      - name: TRAIN_FUTURE_DAYS
        valueFrom:
          configMapKeyRef:
            key: Future_data
            name: self-scaling-train-values
            optional: true
      - name: TRACEPARENT
        value: '{{workflow.parameters.traceparent}}'
      image: ghcr.io/self-scaling/dataset:0.4.0
      imagePullPolicy: IfNotPresent
      resources:
        limits:
          memory: 1Gi
        requests:
          cpu: 100m
          memory: 256Mi
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
      - mountPath: /tmp
        name: tmp
    metadata:
      annotations:
        workflows.argoproj.io/progress: 0/1
      labels:
        self-scaling.github.io/step: dataset
    name: dataset
    outputs:
      parameters:
      - name: shards
        valueFrom:
          path: /tmp/shards.json
      - name: run
        valueFrom:
          path: /tmp/run
    retryStrategy:
      backoff:
        cap: 2m0s
        duration: 10s
        factor: 2
      expression: lastRetry.status == 'Error' || asInt(lastRetry.exitCode) == 75
      limit: 3
      retryPolicy: Always
    serviceAccountName: self-scaling-dataset
  - activeDeadlineSeconds: 3600
    container:
      args:
      - -store=$(STORE_URL)
      - -run={{inputs.parameters.run}}
      - -log-format=json
      - -log-level={{workflow.parameters.log-level}}
      - -shard={{inputs.parameters.shard}}
      - '-now={{=workflow.parameters.now != '''' ? workflow.parameters.now : workflow.scheduledTime
        ?? workflow.creationTimestamp.RFC3339}}'
      command:
      - /bin/trainer
      env:
      - name: STORE_URL
        valueFrom:
          secretKeyRef:
            key: STORE_URL
            name: self-scaling-s3
      - name: AWS_ACCESS_KEY_ID
        valueFrom:
          secretKeyRef:
            key: AWS_ACCESS_KEY_ID
            name: self-scaling-s3
      - name: AWS_SECRET_ACCESS_KEY
        valueFrom:
          secretKeyRef:
            key: AWS_SECRET_ACCESS_KEY
            name: self-scaling-s3
      - name: TRAIN_HISTORY_DAYS
        valueFrom:
          configMapKeyRef:
            key: History_data
            name: self-scaling-train-values
            optional: true
      - name: TRAIN_FUTURE_DAYS
        valueFrom:
          configMapKeyRef:
            key: Future_data
            name: self-scaling-train-values
            optional: true
      - name: TRACEPARENT
        value: '{{workflow.parameters.traceparent}}'
      image: ghcr.io/self-scaling/trainer:0.4.0
      imagePullPolicy: IfNotPresent
      resources:
        limits:
          memory: 1Gi
        requests:
          cpu: 500m
          memory: 256Mi
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
      - mountPath: /tmp
        name: tmp
    inputs:
      parameters:
      - name: shard
      - name: run
    metadata:
      annotations:
        workflows.argoproj.io/display-name: trainer-{{inputs.parameters.shard}}
        workflows.argoproj.io/progress: 0/1
      labels:
        self-scaling.github.io/step: trainer
    name: trainer
    retryStrategy:
      backoff:
        cap: 2m0s
        duration: 10s
        factor: 2
      expression: lastRetry.status == 'Error' || asInt(lastRetry.exitCode) == 75
      limit: 3
      retryPolicy: Always
    serviceAccountName: self-scaling-trainer
  - activeDeadlineSeconds: 3600
    container:
      args:
      - -store=$(STORE_URL)
      - -run={{inputs.parameters.run}}
      - -log-format=json
      - -log-level={{workflow.parameters.log-level}}
      - -commit
      - '-now={{=workflow.parameters.now != '''' ? workflow.parameters.now : workflow.scheduledTime
        ?? workflow.creationTimestamp.RFC3339}}'
      command:
      - /bin/trainer
      env:
      - name: STORE_URL
        valueFrom:
          secretKeyRef:
            key: STORE_URL
            name: self-scaling-s3
      - name: AWS_ACCESS_KEY_ID
        valueFrom:
          secretKeyRef:
            key: AWS_ACCESS_KEY_ID
            name: self-scaling-s3
      - name: AWS_SECRET_ACCESS_KEY
        valueFrom:
          secretKeyRef:
            key: AWS_SECRET_ACCESS_KEY
            name: self-scaling-s3
      - name: TRAIN_HISTORY_DAYS
        valueFrom:
          configMapKeyRef:
            key: History_data
            name: self-scaling-train-values
            optional: true
      - name: TRAIN_FUTURE_DAYS
        valueFrom:
          configMapKeyRef:
            key: Future_data
            name: self-scaling-train-values
            optional: true
      - name: TRACEPARENT
        value: '{{workflow.parameters.traceparent}}'
      image: ghcr.io/self-scaling/trainer:0.4.0
      imagePullPolicy: IfNotPresent
      resources:
        limits:
          memory: 1Gi
        requests:
          cpu: 500m
          memory: 256Mi
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
      - mountPath: /tmp
        name: tmp
    inputs:
      parameters:
      - name: run
    metadata:
      annotations:
        workflows.argoproj.io/progress: 0/1
      labels:
        self-scaling.github.io/step: commit
    name: commit
    retryStrategy:
      backoff:
        cap: 2m0s
        duration: 10s
        factor: 2
      expression: lastRetry.status == 'Error' || asInt(lastRetry.exitCode) == 75
      limit: 3
      retryPolicy: Always
    serviceAccountName: self-scaling-trainer
  - activeDeadlineSeconds: 300
    container:
      args:
      - -store=$(STORE_URL)
      - -run={{inputs.parameters.run}}
      - -log-format=json
      - -log-level={{workflow.parameters.log-level}}
      - -cluster
      - -namespace=scaling
      - -labels=aeros,assist-iot,aeros-orchestrator,recommended
      - '-now={{=workflow.parameters.now != '''' ? workflow.parameters.now : workflow.scheduledTime
        ?? workflow.creationTimestamp.RFC3339}}'
      command:
      - /bin/inference
      env:
      - name: STORE_URL
        valueFrom:
          secretKeyRef:
            key: STORE_URL
            name: self-scaling-s3
      - name: AWS_ACCESS_KEY_ID
        valueFrom:
          secretKeyRef:
            key: AWS_ACCESS_KEY_ID
            name: self-scaling-s3
      - name: AWS_SECRET_ACCESS_KEY
        valueFrom:
          secretKeyRef:
            key: AWS_SECRET_ACCESS_KEY
            name: self-scaling-s3
      - name: TRAIN_HISTORY_DAYS
        valueFrom:
          configMapKeyRef:
            key: History_data
            name: self-scaling-train-values
            optional: true
      - name: TRAIN_FUTURE_DAYS
        valueFrom:
          configMapKeyRef:
            key: Future_data
            name: self-scaling-train-values
            optional: true
      - name: TRACEPARENT
        value: '{{workflow.parameters.traceparent}}'
      image: ghcr.io/self-scaling/inference:0.4.0
      imagePullPolicy: IfNotPresent
      resources:
        limits:
          memory: 512Mi
        requests:
          cpu: 10m
          memory: 128Mi
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
      - mountPath: /tmp
        name: tmp
    inputs:
      parameters:
      - name: run
    metadata:
      annotations:
        workflows.argoproj.io/progress: 0/1
      labels:
        self-scaling.github.io/step: inference
    name: inference
    retryStrategy:
      backoff:
        cap: 2m0s
        duration: 10s
        factor: 2
      expression: lastRetry.status == 'Error' || asInt(lastRetry.exitCode) == 75
      limit: 3
      retryPolicy: Always
    serviceAccountName: self-scaling-inference
  ttlStrategy:
    secondsAfterFailure: 604800
    secondsAfterSuccess: 86400
  volumes:
  - emptyDir: {}
    name: tmp
  workflowMetadata:
    annotations:
      workflows.argoproj.io/description: Measures, trains, forecasts and decides.
    labels:
      app.kubernetes.io/component: workflows
      app.kubernetes.io/instance: self-scaling
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: self-scaling
      app.kubernetes.io/part-of: self-scaling
      app.kubernetes.io/version: 0.4.0
      helm.sh/chart: self-scaling-0.4.0
      self-scaling.github.io/pipeline: full
---
apiVersion: argoproj.io/v1alpha1
kind: CronWorkflow
metadata:
  annotations:
    workflows.argoproj.io/description: Cuts the samples into datasets, trains on each
      of them and accepts the models that pass their backtest.
  labels:
    app.kubernetes.io/component: workflows
    app.kubernetes.io/instance: self-scaling
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: self-scaling
    app.kubernetes.io/part-of: self-scaling
    app.kubernetes.io/version: 0.4.0
    helm.sh/chart: self-scaling-0.4.0
    self-scaling.github.io/pipeline: train
  name: self-scaling-train
  namespace: scaling
spec:
  concurrencyPolicy: Forbid
  failedJobsHistoryLimit: 12
  schedules:
  - 5 0 * * *
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 12
  timezone: Etc/UTC
  workflowMetadata:
    labels:
      app.kubernetes.io/component: workflows
      app.kubernetes.io/instance: self-scaling
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: self-scaling
      app.kubernetes.io/part-of: self-scaling
      app.kubernetes.io/version: 0.4.0
      helm.sh/chart: self-scaling-0.4.0
      self-scaling.github.io/pipeline: train
  workflowSpec:
    workflowTemplateRef:
      name: self-scaling-train
