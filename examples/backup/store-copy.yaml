# Mounts the volume of the standalone pod, so that you can copy the store. It needs the same user, and the same
# node, because the volume is ReadWriteOnce. docs/upgrade-backup-uninstall.md has the commands.
apiVersion: v1
kind: Pod
metadata: {name: store-copy, namespace: self-scaling}
spec:
  affinity: # the node of the standalone pod
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {app.kubernetes.io/component: standalone}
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
      persistentVolumeClaim: {claimName: data-self-scaling-standalone-0}
    - name: backup
      emptyDir: {}
