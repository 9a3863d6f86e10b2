# Values of the chart self-scaling. values.schema.json has every key, so that Helm refuses a
# misspelt one.

# -- Replaces the name of the release in the names of all objects. At most 36 characters.
fullnameOverride: ""
# -- Labels of all objects.
commonLabels: {}
# -- Annotations of all pods.
podAnnotations: {}
# The user and group IDs of all pods. null leaves an ID to the platform. On OpenShift, the default 65532
# does so, too.
podSecurityContext:
  # -- The user ID of all containers.
  runAsUser: 65532
  # -- The primary group ID of all containers.
  runAsGroup: 65532
  # -- The group ID that owns mounted volumes.
  fsGroup: 65532

# -- How self-scaling runs. With cluster, pipelines run as Workflows or Jobs, and share data in an S3
# bucket. With standalone, one pod does everything and keeps its data on a volume, so it needs neither
# Argo nor S3. That pod decides every 15 minutes and trains every night, and ignores the values under
# engine, store, workflows, schedules and training, and those of the other programs.
mode: cluster
# -- The engine of the pipelines: argo (Argo Workflows 3.7 or 4.1), or jobs (plain Kubernetes
# Jobs, which the controller starts and watches).
engine: argo

# Settings that a parent chart can share with this one.
global:
  # -- Replaces the registry of all images.
  imageRegistry: ""
  # -- Names of Secrets to pull images with.
  imagePullSecrets: []

# Defaults for the images of all programs.
image:
  # -- The registry, with its path, that all images are pulled from.
  registry: ghcr.io/self-scaling
  # -- Tag of all images. The default is the chart's appVersion. `latest` is refused.
  tag: ""
  # -- The imagePullPolicy of all containers.
  pullPolicy: IfNotPresent

# The S3 bucket that holds usage, models and forecasts in the mode cluster.
store:
  # -- URL of the store, such as s3://bucket/prefix?endpoint=minio.storage:9000&insecure=true. If it is
  # empty, the URL is read from the Secret store.existingSecret.
  url: ""
  # -- Secret with the credentials. The chart does not create it.
  existingSecret: self-scaling-s3
  keys:
    # -- The key of the store's URL in that Secret.
    storeURL: STORE_URL
    # -- The key of the access key ID in that Secret.
    accessKeyID: AWS_ACCESS_KEY_ID
    # -- The key of the secret access key in that Secret.
    secretAccessKey: AWS_SECRET_ACCESS_KEY
  # -- Set it to false if the platform gives the pods an identity (IRSA, workload identity).
  # Then only store.url is used.
  credentials: true
  # -- Secret with a file ca.crt of certificate authorities to trust. Name the file in the
  # URL: ca=/etc/self-scaling/ca/ca.crt.
  existingCASecret: ""

# How workloads are found and named.
discovery:
  # -- The labels of pods that name the group and the workload. The first entry that
  # matches applies. An entry is aeros, assist-iot, aeros-orchestrator, recommended, or a
  # pair of label keys such as team.example/app=team.example/part. A workload without such
  # labels is found if it has an autoscaler, and goes by its own name.
  labels: [aeros, assist-iot, aeros-orchestrator, recommended]
  # -- Kinds of workloads with a /scale subresource, besides Deployments and StatefulSets, such
  # as {group: apps.kruise.io, resource: clonesets}. The programs get the permissions to read
  # and to scale them.
  scalables: []
  # -- The end of the name of each ScalingPolicy that self-scaling creates, such as -found. Set it if
  # your Helm charts bring policies with the names of their groups.
  policySuffix: ""
# -- Namespaces whose workloads are managed. Empty means all namespaces but those whose names begin with
# kube-. With an empty list the chart creates ClusterRoles, and otherwise Roles.
watchNamespaces: []
# -- Installs for a trial in which nothing can change. No account may write to an autoscaler or a
# workload, no admission is installed, and mode Auto works like Shadow.
readOnly: false
# -- Settings for many workloads at once, as an ordered list. An entry selects workloads by `namespaces` and by a
# label `selector`, and has any settings of a ScalingPolicy, such as {namespaces: [shop], mode: Auto}. A policy's own
# settings take precedence, and then the first entry that has a setting. With `promoteAfter: 7d`, workloads go from
# Shadow to Auto by their results. `maxAddedCores` limits what floors add to all of them together. See [defaults](rules.md#defaults).
defaults: []

# The source of usage. Without Prometheus, the controller or the standalone pod reads the
# metrics API once a minute. The metrics API has no history.
prometheus:
  # -- URL of a Prometheus server that scrapes the kubelets and kube-state-metrics. All stored usage then
  # comes from it, and its history gives forecasts within minutes. Only real-time floors still use the
  # metrics API.
  url: ""
  # -- Secret with the authentication for the server, in the form of Prometheus' own http_config:
  # basic_auth, authorization, oauth2, tls_config, http_headers, or sigv4 for Amazon's managed service.
  # Put certificates and passwords into the text itself, because paths to files do not work.
  existingSecret: ""
  # -- The key of that configuration in the Secret.
  key: http_config
  # -- Labels that select the series of this cluster in a server that has those of several, such
  # as {cluster: eu-1}.
  labels: {}
  # -- Metrics that the settings load and slo of a ScalingPolicy may query. "vllm:*" lets each policy read the
  # matching series of its own namespace. "shop/kafka_*" lets policies in the namespace shop read all
  # matching series. If this is set, the controller also gets prometheus.existingSecret.
  loadMetrics: []
# -- How much history the first run, and every run of the pipeline full, reads from Prometheus.
backfill: 672h

# Holidays and events. The hours that a calendar marks are forecast from their earlier
# occurrences, and not from usual days.
# -- iCalendar files (RFC 5545). Each entry has the text (ics), or the name of a ConfigMap in the
# namespace of the release (configMap) and its key (key). Without a key, all keys that end in
# .ics count. service limits the calendar to one group of workloads. kind is holidays or events, if the
# calendar does not say it itself:
#   - {service: shop, kind: events, configMap: sales, key: autumn.ics}
calendars: []
# -- Time zones of the users of groups of workloads, such as {service: shop, zone: Europe/Madrid}. An entry
# without a service applies to all others. The default is UTC.
timeZones: []

# The step that stores the measured usage.
collector:
  # -- The image of this step. repository is its name within image.registry. tag overrides image.tag, and
  # digest overrides both tags.
  image: {repository: collector, tag: "", digest: ""}
  # -- Additional command-line flags for this step.
  args: []
  # -- Seconds after which an attempt of this step is stopped.
  activeDeadlineSeconds: 300
  resources:
    # -- The resource requests of this step.
    requests: {cpu: 10m, memory: 64Mi}
    # -- The resource limits of this step.
    limits: {memory: 256Mi}
  serviceAccount:
    # -- Name of an existing ServiceAccount for this step. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for this step.
    annotations: {}
# The step that cuts the history into shards for training.
dataset:
  # -- The image of this step. repository is its name within image.registry. tag overrides image.tag, and
  # digest overrides both tags.
  image: {repository: dataset, tag: "", digest: ""}
  # -- Additional command-line flags for this step.
  args: []
  # -- Seconds after which an attempt of this step is stopped.
  activeDeadlineSeconds: 1800
  resources:
    # -- The resource requests of this step.
    requests: {cpu: 100m, memory: 256Mi}
    # -- The resource limits of this step.
    limits: {memory: 1Gi}
  serviceAccount:
    # -- Name of an existing ServiceAccount for this step. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for this step.
    annotations: {}
# The step that trains the models. One pod runs for each shard.
trainer:
  # -- The image of this step. repository is its name within image.registry. tag overrides image.tag, and
  # digest overrides both tags.
  image: {repository: trainer, tag: "", digest: ""}
  # -- Additional command-line flags for this step.
  args: []
  # -- Seconds after which an attempt of this step is stopped.
  activeDeadlineSeconds: 3600
  resources:
    # -- The resource requests of this step.
    requests: {cpu: 500m, memory: 256Mi}
    # -- The resource limits of this step.
    limits: {memory: 1Gi}
  serviceAccount:
    # -- Name of an existing ServiceAccount for this step. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for this step.
    annotations: {}
# The step that forecasts, decides floors and writes them to the autoscalers.
inference:
  # -- The image of this step. repository is its name within image.registry. tag overrides image.tag, and
  # digest overrides both tags.
  image: {repository: inference, tag: "", digest: ""}
  # -- Additional command-line flags for this step.
  args: []
  # -- Seconds after which an attempt of this step is stopped.
  activeDeadlineSeconds: 300
  resources:
    # -- The resource requests of this step.
    requests: {cpu: 10m, memory: 128Mi}
    # -- The resource limits of this step.
    limits: {memory: 512Mi}
  serviceAccount:
    # -- Name of an existing ServiceAccount for this step. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for this step.
    annotations: {}
# The step that computes the nightly tuning, the daily savings and the accuracy. It uses the
# ServiceAccount of dataset, because both need only the store.
review:
  # -- The image of this step. repository is its name within image.registry. tag overrides image.tag, and
  # digest overrides both tags.
  image: {repository: review, tag: "", digest: ""}
  # -- Additional command-line flags for this step.
  args: []
  # -- Seconds after which an attempt of this step is stopped.
  activeDeadlineSeconds: 3600
  resources:
    # -- The resource requests of this step.
    requests: {cpu: 100m, memory: 256Mi}
    # -- The resource limits of this step.
    limits: {memory: 512Mi}

# How the runs of pipelines are executed.
workflows:
  # -- The instanceID of Argo's controller, if it has one.
  instanceID: ""
  # -- The largest number of pods that one run has at a time.
  parallelism: 4
  # -- Seconds after which a run is stopped, including the time that it waits for an earlier run.
  deadlines: {cycle: 900, collect: 600, train: 14400, infer: 600, full: 18000, review: 14400}
  # -- Seconds that finished Workflows are kept.
  ttl: {succeeded: 86400, failed: 604800}
  # -- Gives Argo's own containers in each pod the security context that the Pod Security
  # Standard `restricted` requires. Set it to false if Argo's controller does so itself
  # (executor.securityContext), or if Argo 4.1 runs pods without init containers.
  executorSecurityPatch: true
  # -- The nodeSelector of the pods of all runs.
  nodeSelector: {}
  # -- The tolerations of the pods of all runs.
  tolerations: []
  # -- The pod that stores the record of a run at its end if controller.enabled is false. It uses
  # the controller's image.
  report:
    # -- Seconds after which that pod is stopped.
    activeDeadlineSeconds: 120
    resources:
      # -- The resource requests of that pod.
      requests: {cpu: 10m, memory: 32Mi}
      # -- The resource limits of that pod.
      limits: {memory: 128Mi}
  # -- ServiceAccount of pods that are not steps. They need only the permissions for Argo.
  serviceAccount:
    # -- Name of an existing ServiceAccount for those pods. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for those pods.
    annotations: {}

# The schedules of the pipelines, as lists of cron expressions.
schedules:
  # -- The time zone of all cron expressions, such as Europe/Madrid.
  timezone: Etc/UTC
  # Measures usage, and then decides and applies the floors.
  cycle:
    # -- Runs the pipeline cycle on a schedule. Floors expire unless runs renew them.
    enabled: true
    # -- When cycle runs.
    cron: ["*/15 * * * *"]
    # -- Seconds after its time in which a missed run still starts.
    startingDeadlineSeconds: 600
    # -- Keeps the schedule, but starts no runs. Floors then expire.
    suspend: false
  # Trains the forecast models.
  train:
    # -- Runs the pipeline train on a schedule.
    enabled: true
    # -- When train runs.
    cron: ["5 0 * * *"]
    # -- Seconds after its time in which a missed training still starts.
    startingDeadlineSeconds: 3600
    # -- Keeps the schedule, but starts no runs. Forecasts go on with the last accepted models.
    suspend: false
  # -- A schedule for measuring alone, with the keys of cycle. If collect or infer has a key, these two
  # pipelines run instead of cycle, and take their other keys from it.
  collect: {}
  # -- A schedule for deciding alone.
  infer: {}

# Trainings besides those of the schedule.
training:
  # -- Starts a training when a workload first has enough history, and when forecasts are no
  # longer better than the usage of the day before.
  onDemand: true
  # -- The shortest time between such a training and the one before it.
  interval: 6h

# How long the store keeps data. docs/reference/architecture.md has the sizes.
retention:
  # -- Deletes old data. If it is false, the store grows without limit.
  enabled: true
  # -- The time of the deletion, in the time zone of the schedules; in the mode standalone, UTC.
  cron: ["30 2 * * *"]
  # -- How long forecasts are kept, at least 48h. 0s keeps them forever.
  forecasts: 48h
  # -- How long decisions are kept. They stay at least as long as forecasts. 0s keeps them forever.
  decisions: 336h
  # -- How long the daily savings are kept, at least 192h. 0s keeps them forever.
  balances: 8784h
  # -- Also deletes old forecasts, decisions and savings from a store that version 0.1.0 has created.
  # Otherwise such a store grows without limit.
  oldStore: false
  # -- The number of trainings whose models are kept.
  models: 31
  # -- How long the records of runs and their intermediate files are kept. It must not be
  # shorter than grace.
  runs: 336h
  # -- Younger files are never deleted. It must be at least 1h.
  grace: 48h

# The CustomResourceDefinitions (CRDs) of ScalingPolicy and ScalingEvent.
crds:
  # -- Installs each CRD, unless the cluster has one that does not belong to this Helm release.
  enabled: true
  # -- Keeps the CRDs, and all policies and events, when the Helm release is uninstalled.
  keep: true

# RBAC permissions of the programs and of users.
rbac:
  # -- Creates Roles and RoleBindings. If it is false, an administrator must create them.
  create: true
  # ClusterRoles for users. The chart binds them to nobody. NAMESPACE-NAME-view may read the REST
  # API and the policies, and NAMESPACE-NAME-edit may also make changes through them.
  userRoles:
    # -- Creates these two ClusterRoles.
    enabled: true
    # -- Adds their permissions to the cluster's own roles view, edit and admin.
    aggregate: true

# Admission control, which limits what self-scaling may do and keeps floors in place.
admissionPolicy:
  # -- Creates ValidatingAdmissionPolicies, which Kubernetes 1.30 or newer has. The controller may then
  # start nothing but the pipelines of this chart, and no program writes to the namespaces of
  # Kubernetes itself.
  enabled: true
  # -- What keeps a floor in place when you apply the manifest of an HPA: policy (a
  # MutatingAdmissionPolicy), webhook or none. auto chooses policy if the cluster supports it, else
  # webhook from Kubernetes 1.30 on, and none if admissionPolicy.enabled is false.
  keepFloors: auto
  # -- Port of the pod that serves the webhook. The API server must be able to reach it on the nodes.
  # The firewall of a private GKE cluster admits only 443 and 10250 by default, so set 10250 there.
  webhookPort: 9443

# The controller. It reads usage, writes real-time floors, removes expired floors, starts missed runs and
# updates the status of policies.
controller:
  # -- Runs the controller. You can turn it off only with the engine argo and with prometheus.url.
  enabled: true
  # -- The number of controller pods. One of them leads, and the others stand by.
  replicas: 2
  # -- The image of the controller. repository is its name within image.registry. tag overrides
  # image.tag, and digest overrides both tags.
  image: {repository: controller, tag: "", digest: ""}
  # -- Additional command-line flags for the controller.
  args: []
  resources:
    # -- The resource requests of the controller.
    requests: {cpu: 10m, memory: 64Mi}
    # -- The resource limits of the controller.
    limits: {memory: 256Mi}
  serviceAccount:
    # -- Name of an existing ServiceAccount for the controller. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for the controller.
    annotations: {}
  # -- Creates a PodDisruptionBudget that lets only one pod of the controller be unavailable.
  pdb: {enabled: true}
  # -- The nodeSelector of the controller.
  nodeSelector: {}
  # -- The tolerations of the controller.
  tolerations: []
  # -- The PriorityClass of the controller.
  priorityClassName: ""

# Access to the REST API, also to that of a standalone pod. A caller needs a token of the cluster and the
# permissions of rbac.userRoles.
access:
  # -- The audience that tokens must have. A token for `self-scaling` is useless anywhere else. If this
  # is empty, the REST API also accepts tokens for the Kubernetes API server, such as those of
  # kubeconfigs. Anybody who intercepts such a token has all permissions of its owner.
  audience: self-scaling
  # -- Creates the ServiceAccounts NAME-editor and NAME-viewer for people who use `kubectl selfscale`. They
  # have permissions in the REST API only. Bind the Role of the same name to people who may use them.
  accounts: true

# The login to the web UI, through the OIDC provider that the cluster trusts.
login:
  # -- URL of the provider. Empty means that there is no login.
  issuer: ""
  # -- A client of the provider whose ID tokens the cluster accepts.
  clientID: ""
  # -- URL of the web UI, as browsers see it. The client must allow redirects to /login/callback below it.
  url: ""
  # -- Scopes besides openid. They must give the claims that the cluster takes user and groups from.
  # Of this default list, only those that the provider offers are asked for. Any other list is sent as it is.
  scopes: [email, profile, groups]
  # -- Secret with sessionKey, at least 32 random characters, and, if the provider needs them,
  # clientSecret and ca.crt. It is read at the start.
  existingSecret: ""

# Prices of what pods request. They turn savings into money.
prices:
  # -- The price of one CPU core for an hour.
  coreHour: 0
  # -- The price of one GiB of memory for an hour.
  gibHour: 0
  # -- The name of the currency, such as EUR.
  currency: ""

# The server of the REST API and the web UI.
api:
  # -- Runs the API. The web UI and kubectl selfscale need it, but floors do not.
  enabled: true
  # -- URL of Argo's web UI. The web UI of self-scaling links its runs to it.
  argoUI: ""
  tls:
    # -- Secret with a certificate and its key (tls.crt and tls.key), as cert-manager makes it. The
    # API then speaks HTTPS, and KEDA's port TLS. A renewed certificate is used at once.
    existingSecret: ""
  # -- Secret with credentials that may only read the store, under the keys of store.keys. The API
  # writes nothing there, unless controller.enabled is false. If it is empty, the API has the credentials
  # of store.existingSecret.
  readOnlySecret: ""
  # -- Answer external triggers of KEDA at port 9091, without a token. A ScaledObject then has
  # the floor as a trigger, and self-scaling need not write to it.
  keda: {enabled: false}
  # -- The number of API pods.
  replicas: 2
  # -- The image of the API. repository is its name within image.registry. tag overrides image.tag, and
  # digest overrides both tags.
  image: {repository: api, tag: "", digest: ""}
  # -- Additional command-line flags for the API.
  args: []
  resources:
    # -- The resource requests of the API.
    requests: {cpu: 10m, memory: 64Mi}
    # -- The resource limits of the API.
    limits: {memory: 256Mi}
  serviceAccount:
    # -- Name of an existing ServiceAccount for the API. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for the API.
    annotations: {}
  # -- The type and the port of the API's Service.
  service: {type: ClusterIP, port: 80}
  # -- Creates a PodDisruptionBudget that lets only one pod of the API be unavailable.
  pdb: {enabled: true}
  # -- The nodeSelector of the API.
  nodeSelector: {}
  # -- The tolerations of the API.
  tolerations: []
  # -- The PriorityClass of the API.
  priorityClassName: ""

# An Ingress for the REST API and the web UI, also for those of a standalone pod.
ingress:
  # -- Creates the Ingress. It needs ingress.hosts.
  enabled: false
  # -- The IngressClass. The default is that of the cluster.
  className: ""
  # -- Annotations of the Ingress.
  annotations: {}
  # -- Host names, at least one.
  hosts: []
  # -- Certificates, such as {secretName: scaling-tls, hosts: [scaling.example.org]}. Without a
  # certificate, tokens are sent unencrypted.
  tls: []
  # -- The pods of the Ingress controller, in the form of networkPolicy.ingressFrom. They may
  # connect to the REST API, but not to the metrics. It is needed if networkPolicy.ingressFrom
  # names only other pods.
  from: []

# Traces of requests, and of the runs and steps that they start.
tracing:
  # -- URL of an OpenTelemetry collector (OTLP over HTTP), such as
  # http://collector.observability:4318. If it is empty, there are no traces.
  endpoint: ""

# The pod of the mode standalone. Its memory is enough for a hundred workloads, including their training.
# For a thousand, request 1 CPU and 512Mi, and set a limit of 1Gi and a volume of 8Gi.
standalone:
  # -- The image of the standalone pod. repository is its name within image.registry. tag overrides
  # image.tag, and digest overrides both tags.
  image: {repository: selfscale, tag: "", digest: ""}
  # -- Additional command-line flags for the standalone pod.
  args: []
  resources:
    # -- The resource requests of the standalone pod.
    requests: {cpu: 50m, memory: 64Mi}
    # -- The resource limits of the standalone pod. The default is enough for a hundred workloads.
    limits: {memory: 256Mi}
  serviceAccount:
    # -- Name of an existing ServiceAccount for the standalone pod. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for the standalone pod.
    annotations: {}
  persistence:
    # -- The size of the volume. The default is enough for a hundred workloads. An upgrade cannot change
    # it, so enlarge the PVC itself later.
    size: 1Gi
    # -- The StorageClass of the volume. Empty means the default of the cluster.
    storageClassName: ""
    # -- Name of an existing PersistentVolumeClaim. By default, the chart makes one.
    existingClaim: ""
  # -- The nodeSelector of the standalone pod.
  nodeSelector: {}
  # -- The tolerations of the standalone pod.
  tolerations: []
  # -- The PriorityClass of the standalone pod.
  priorityClassName: ""

# The hooks of helm uninstall. They restore your own HPA settings, delete the HPAs that self-scaling has
# made, and finally remove all runs. They use the image of the controller or of the standalone pod. Their
# ServiceAccounts exist only while they run.
restore:
  # -- Runs the hooks. Without them, floors stay on your autoscalers after an uninstall, until you run
  # selfscale release --all.
  enabled: true
  # -- Seconds after which a hook fails. If the first one fails, the uninstall fails. Give helm
  # uninstall a longer --timeout.
  activeDeadlineSeconds: 240
  resources:
    # -- The resource requests of the hooks.
    requests: {cpu: 50m, memory: 64Mi}
    # -- The resource limits of the hooks.
    limits: {memory: 256Mi}
  serviceAccount:
    # -- Name of an existing ServiceAccount for the hooks. By default, the chart creates one.
    name: ""
    # -- Annotations of the ServiceAccount that the chart creates for the hooks.
    annotations: {}
  # -- The nodeSelector of the hooks.
  nodeSelector: {}
  # -- The tolerations of the hooks.
  tolerations: []

# NetworkPolicies for the pods of this chart.
networkPolicy:
  # -- Denies all traffic of the pods of this chart, except the traffic that they need.
  enabled: false
  # -- Allows DNS queries. The API needs them to find the controller, and all programs if the URL of the
  # store or of Prometheus has a host name.
  dns: true
  # -- Ports on which the pods may connect to the Kubernetes API server.
  apiServerPorts: [443, 6443]
  # -- Ports on which the pods may connect to the S3 server.
  storePorts: [443, 9000]
  # -- Ports on which the pods may connect to Prometheus, if prometheus.url is set.
  prometheusPorts: [443, 9090]
  # -- Ports on which the pods may connect to the OpenTelemetry collector, if tracing.endpoint is set.
  tracingPorts: [443, 4318]
  # -- The peers that may connect to the API and to the metrics. Empty means all.
  ingressFrom: []

# Monitoring of self-scaling itself.
metrics:
  # -- The label that tells clusters apart in a Thanos or Mimir that has several, such as cluster. Each alert then fires for each cluster, and the dashboard shows one at a time.
  clusterLabel: ""
  serviceMonitor:
    # -- Creates a ServiceMonitor, so that the Prometheus Operator scrapes the metrics of self-scaling.
    enabled: false
    # -- The scrape interval.
    interval: 30s
    # -- Labels of the ServiceMonitor, such as those by which your Prometheus selects it.
    labels: {}
  prometheusRule:
    # -- Creates a PrometheusRule with the alerts. docs/alerts.md has their runbooks.
    enabled: false
    # -- Labels of the PrometheusRule, such as those by which your Prometheus selects it.
    labels: {}
  dashboard:
    # -- Creates a ConfigMap with the Grafana dashboard.
    enabled: false
    # -- Label by which Grafana's sidecar finds dashboards.
    labels: {grafana_dashboard: "1"}

# The pods of `helm test`.
tests:
  # -- Lets helm test check the store and the RBAC permissions of the programs.
  enabled: true
