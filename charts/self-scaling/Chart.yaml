apiVersion: v2
name: self-scaling
description: Predictive autoscaling that raises the floor of a HorizontalPodAutoscaler before the rise comes
type: application
version: 0.4.0
appVersion: 0.4.0
# 1.29 is the first version whose Jobs retry by index unless told not to.
kubeVersion: ">=1.29.0-0"
keywords: [autoscaling, hpa, forecasting, argo-workflows]
home: https://github.com/self-scaling/self-scaling
sources:
  - https://github.com/self-scaling/self-scaling
maintainers:
  - name: self-scaling
    url: https://github.com/self-scaling/self-scaling
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: monitoring-logging
  artifacthub.io/prerelease: "true"
