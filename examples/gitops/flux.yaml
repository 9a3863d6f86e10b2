# Installs self-scaling in standalone mode with Flux. docs/install.md describes the steps and the values.
apiVersion: v1
kind: Namespace
metadata:
  name: self-scaling
  labels: {pod-security.kubernetes.io/enforce: restricted}
  annotations:
    # The namespace has the volume with the history, and the uninstall runs a Job in it.
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: self-scaling, namespace: self-scaling}
spec:
  interval: 1h
  url: https://github.com/self-scaling/self-scaling # or your fork
  ref: {tag: v0.4.0}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: self-scaling, namespace: self-scaling}
spec:
  interval: 10m
  releaseName: self-scaling
  chart:
    spec:
      chart: charts/self-scaling
      sourceRef: {kind: GitRepository, name: self-scaling}
  uninstall:
    timeout: 10m # a Job first restores the settings of your autoscalers
  values:
    mode: standalone
    # If you have built the image yourself:
    # image: {registry: registry.example.org/team}
    # For forecasts within minutes instead of after a day:
    # prometheus: {url: "http://prometheus.monitoring:9090"}
