apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: argo
resources:
- upstream/cluster-install
- namespace.yaml
- minio.yaml
- executor.yaml
images:
- {name: quay.io/argoproj/workflow-controller, newName: localhost/workflow-controller, newTag: test}
- {name: quay.io/argoproj/argocli, newName: localhost/argocli, newTag: test}
patches:
- path: configmap.yaml
- target: {kind: Deployment, name: workflow-controller}
  patch: |
    - {op: add, path: /spec/template/spec/containers/0/imagePullPolicy, value: Never}
    - {op: add, path: /spec/template/spec/containers/0/resources, value: {requests: {cpu: 50m}}} # its share of a busy node
    - op: replace
      path: /spec/template/spec/containers/0/args
      value: [--executor-image, "localhost/argoexec:test", --executor-image-pull-policy, Never]
- target: {kind: Deployment, name: argo-server}
  patch: |
    - {op: add, path: /spec/template/spec/containers/0/imagePullPolicy, value: Never}
    - {op: replace, path: /spec/template/spec/containers/0/args, value: [server, --auth-mode=server, --secure=false]}
    - {op: replace, path: /spec/template/spec/containers/0/readinessProbe/httpGet/scheme, value: HTTP}
    - {op: replace, path: /spec/template/spec/containers/0/readinessProbe/initialDelaySeconds, value: 1}
    - {op: replace, path: /spec/template/spec/containers/0/readinessProbe/periodSeconds, value: 2}
- target: {kind: Service, name: argo-server}
  patch: |
    - {op: add, path: /spec/clusterIP, value: 10.96.0.91}
