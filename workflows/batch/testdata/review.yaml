---
apiVersion: batch/v1
kind: Job
metadata:
  labels:
    app.kubernetes.io/component: workflows
    app.kubernetes.io/instance: self-scaling
    app.kubernetes.io/part-of: self-scaling
    self-scaling.github.io/pipeline: review
    self-scaling.github.io/run: run-night-7-6e7048e068
    self-scaling.github.io/step: commit
  name: run-night-7-6e7048e068-commit
  namespace: scaling
  ownerReferences:
  - apiVersion: v1
    controller: true
    kind: ConfigMap
    name: run-night-7-6e7048e068
    uid: run-night-7-6e7048e068
  uid: run-night-7-6e7048e068-commit
spec:
  backoffLimit: 3
  podFailurePolicy:
    rules:
    - action: Ignore
      onPodConditions:
      - status: "True"
        type: DisruptionTarget
    - action: FailJob
      onExitCodes:
        containerName: main
        operator: NotIn
        values:
        - 75
  template:
    metadata:
      labels:
        app.kubernetes.io/component: workflows
        app.kubernetes.io/instance: self-scaling
        app.kubernetes.io/part-of: self-scaling
        self-scaling.github.io/pipeline: review
        self-scaling.github.io/run: run-night-7-6e7048e068
        self-scaling.github.io/step: commit
    spec:
      activeDeadlineSeconds: 1800
      containers:
      - args:
        - -store=s3://scaling?endpoint=store:9000
        - -run=night-7
        - -log-format=json
        - -commit
        - -now=2026-03-01T00:05:00Z
        command:
        - /bin/review
        envFrom:
        - secretRef:
            name: self-scaling-s3
        image: registry.example/self-scaling/review:1.0.0
        name: main
        resources: {}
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
      enableServiceLinks: false
      restartPolicy: Never
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: self-scaling-review
      volumes:
      - emptyDir: {}
        name: tmp
status: {}
---
apiVersion: batch/v1
kind: Job
metadata:
  labels:
    app.kubernetes.io/component: workflows
    app.kubernetes.io/instance: self-scaling
    app.kubernetes.io/part-of: self-scaling
    self-scaling.github.io/pipeline: review
    self-scaling.github.io/run: run-night-7-6e7048e068
    self-scaling.github.io/step: plan
  name: run-night-7-6e7048e068-plan
  namespace: scaling
  ownerReferences:
  - apiVersion: v1
    controller: true
    kind: ConfigMap
    name: run-night-7-6e7048e068
    uid: run-night-7-6e7048e068
  uid: run-night-7-6e7048e068-plan
spec:
  backoffLimit: 3
  podFailurePolicy:
    rules:
    - action: Ignore
      onPodConditions:
      - status: "True"
        type: DisruptionTarget
    - action: FailJob
      onExitCodes:
        containerName: main
        operator: NotIn
        values:
        - 75
  template:
    metadata:
      labels:
        app.kubernetes.io/component: workflows
        app.kubernetes.io/instance: self-scaling
        app.kubernetes.io/part-of: self-scaling
        self-scaling.github.io/pipeline: review
        self-scaling.github.io/run: run-night-7-6e7048e068
        self-scaling.github.io/step: plan
    spec:
      activeDeadlineSeconds: 1800
      containers:
      - args:
        - -store=s3://scaling?endpoint=store:9000
        - -run=night-7
        - -log-format=json
        - -plan
        - -now=2026-03-01T00:05:00Z
        command:
        - /bin/review
        envFrom:
        - secretRef:
            name: self-scaling-s3
        image: registry.example/self-scaling/review:1.0.0
        name: main
        resources: {}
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
      enableServiceLinks: false
      restartPolicy: Never
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: self-scaling-review
      volumes:
      - emptyDir: {}
        name: tmp
status: {}
---
apiVersion: batch/v1
kind: Job
metadata:
  labels:
    app.kubernetes.io/component: workflows
    app.kubernetes.io/instance: self-scaling
    app.kubernetes.io/part-of: self-scaling
    self-scaling.github.io/pipeline: review
    self-scaling.github.io/run: run-night-7-6e7048e068
    self-scaling.github.io/step: review
  name: run-night-7-6e7048e068-review
  namespace: scaling
  ownerReferences:
  - apiVersion: v1
    controller: true
    kind: ConfigMap
    name: run-night-7-6e7048e068
    uid: run-night-7-6e7048e068
  uid: run-night-7-6e7048e068-review
spec:
  backoffLimitPerIndex: 3
  completionMode: Indexed
  completions: 3
  parallelism: 3
  podFailurePolicy:
    rules:
    - action: Ignore
      onPodConditions:
      - status: "True"
        type: DisruptionTarget
    - action: FailIndex
      onExitCodes:
        containerName: main
        operator: NotIn
        values:
        - 75
  template:
    metadata:
      labels:
        app.kubernetes.io/component: workflows
        app.kubernetes.io/instance: self-scaling
        app.kubernetes.io/part-of: self-scaling
        self-scaling.github.io/pipeline: review
        self-scaling.github.io/run: run-night-7-6e7048e068
        self-scaling.github.io/step: review
    spec:
      activeDeadlineSeconds: 1800
      containers:
      - args:
        - -store=s3://scaling?endpoint=store:9000
        - -run=night-7
        - -log-format=json
        - -shards=00000,00001,00002
        - -shard-index=$(JOB_COMPLETION_INDEX)
        - -now=2026-03-01T00:05:00Z
        command:
        - /bin/review
        envFrom:
        - secretRef:
            name: self-scaling-s3
        image: registry.example/self-scaling/review:1.0.0
        name: main
        resources: {}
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
      enableServiceLinks: false
      restartPolicy: Never
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: self-scaling-review
      volumes:
      - emptyDir: {}
        name: tmp
status: {}
