# Installs self-scaling in standalone mode with Argo CD. docs/install.md describes the steps and the values.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: self-scaling
  namespace: argocd
  finalizers: [resources-finalizer.argocd.argoproj.io] # deleting the Application also uninstalls self-scaling
  annotations:
    # The API server adds defaults to the StatefulSet, which a client-side diff would report as drift.
    argocd.argoproj.io/compare-options: ServerSideDiff=true
spec:
  project: default # it must allow cluster-scoped objects: CRDs, ClusterRoles and admission
  source:
    repoURL: https://github.com/self-scaling/self-scaling # or your fork
    targetRevision: v0.4.0
    path: charts/self-scaling
    helm:
      releaseName: self-scaling
      valuesObject:
        mode: standalone
        # If you have built the image yourself:
        # image: {registry: registry.example.org/team}
        # For forecasts within minutes instead of after a day:
        # prometheus: {url: "http://prometheus.monitoring:9090"}
  destination:
    server: https://kubernetes.default.svc
    namespace: self-scaling
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
    managedNamespaceMetadata:
      labels: {pod-security.kubernetes.io/enforce: restricted}
