# A sale in the shop of shop.yaml: the workloads with the label tier=web get at least 6 pods each, for an hour.
# docs/sales-and-holidays.md describes events.
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingEvent
metadata: {name: sale, namespace: shop}
spec:
  selector:
    matchLabels: {tier: web}
  # Without a start, the event begins when it is created. A real sale names the time at which its pods must be Ready:
  # start: "2027-11-26T20:00"
  # timeZone: Europe/Madrid
  duration: 1h
  rampUp: 30s # the starts of the pods are spread over this time
  replicas: 6 # this needs no history, whereas "times: 2.5" multiplies the forecast
