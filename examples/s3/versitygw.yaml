# An S3 server for self-scaling with Argo Workflows or Jobs: Versity S3 Gateway, which keeps each object
# as a file on one volume. It reads its credentials from the Secret self-scaling-s3, as the chart does.
# docs/tutorial-argo.md has the commands, under "Run an S3 server".
apiVersion: v1
kind: Service
metadata:
  name: versitygw
  labels: {app.kubernetes.io/name: versitygw}
spec:
  selector: {app.kubernetes.io/name: versitygw}
  ports:
    - {name: s3, port: 9000, targetPort: s3}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: versitygw
  labels: {app.kubernetes.io/name: versitygw}
spec:
  replicas: 1 # a second pod would have a volume of its own, and so other objects
  serviceName: versitygw
  selector:
    matchLabels: {app.kubernetes.io/name: versitygw}
  template:
    metadata:
      labels: {app.kubernetes.io/name: versitygw}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: # on OpenShift, remove the three IDs
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: versitygw
          image: docker.io/versity/versitygw:v1.8.0@sha256:30292fc2eeacc67a36993b01f7a7a5e3361a19cced0e80c1d71cfa2a4b0a2499
          command: [/bin/sh, -ec]
          # A folder of /data is a bucket. Without --iam-dir, a wrong access key gets the status 404 instead of 403.
          args:
            - |
              mkdir -p /data/self-scaling
              exec versitygw --quiet --port :9000 --health /health --iam-dir /tmp posix /data
          env:
            - name: ROOT_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef: {name: self-scaling-s3, key: AWS_ACCESS_KEY_ID}
            - name: ROOT_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef: {name: self-scaling-s3, key: AWS_SECRET_ACCESS_KEY}
          ports:
            - {name: s3, containerPort: 9000}
          startupProbe:
            httpGet: {path: /health, port: s3}
            periodSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /health, port: s3}
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /health, port: s3}
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 16Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
