# A new volume, and a pod in which you unpack a copy of the store onto it. Make the volume as large as the old
# one. docs/upgrade-backup-uninstall.md has the commands.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: store-restored, namespace: self-scaling}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: store-copy, namespace: self-scaling}
spec:
  securityContext: # the IDs of the Helm value podSecurityContext
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    runAsNonRoot: true
    seccompProfile: {type: RuntimeDefault}
  restartPolicy: Never
  containers:
    - name: copy
      image: busybox:1.37
      command: [sleep, "3600"]
      workingDir: /backup
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: store, mountPath: /var/lib/self-scaling}
        - {name: backup, mountPath: /backup}
  volumes:
    - name: store
      persistentVolumeClaim: {claimName: store-restored}
    - name: backup
      emptyDir: {}
