# An S3 store whose content ends with its pod. A first container makes the buckets:
# a folder is one.
apiVersion: v1
kind: Secret
metadata: {name: minio}
stringData: {accesskey: self-scaling, secretkey: self-scaling-test}
---
apiVersion: v1
kind: Service
metadata: {name: minio}
spec:
  clusterIP: 10.96.0.90
  selector: {app: minio}
  ports: [{name: s3, port: 9000}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: minio}
spec:
  selector: {matchLabels: {app: minio}}
  template:
    metadata: {labels: {app: minio}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      initContainers:
      - name: buckets
        image: localhost/busybox:test
        imagePullPolicy: Never
        command: [/bin/busybox, mkdir, -p, /data/argo, /data/self-scaling]
        securityContext: &restricted {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
        volumeMounts: &volumes [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
      containers:
      - name: minio
        image: localhost/minio:test
        imagePullPolicy: Never
        command: [/bin/minio, server, --quiet, /data]
        env:
        - {name: MINIO_ROOT_USER, valueFrom: {secretKeyRef: {name: minio, key: accesskey}}}
        - {name: MINIO_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: minio, key: secretkey}}}
        - {name: HOME, value: /tmp}
        ports: [{name: s3, containerPort: 9000}]
        resources: {requests: {cpu: 50m}} # its share of a busy node
        readinessProbe: {httpGet: {path: /minio/health/ready, port: s3}, periodSeconds: 2}
        securityContext: *restricted
        volumeMounts: *volumes
      volumes:
      - {name: data, emptyDir: {}}
      - {name: tmp, emptyDir: {}}
