# Values of the chart self-scaling. values.schema.json has every key, so that Helm refuses a
# misspelt one.

# -- Replaces the name of the release in the names of all objects. At most 36 characters.
fullnameOverride: ""
# -- Labels of all objects.
commonLabels: {}
# -- Annotations of all pods.
podAnnotations: {}
# The user and the groups of all pods. null leaves one to the platform. On OpenShift, so does 65532.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# -- cluster: pipelines run as Workflows or Jobs, and share data in an S3 store.
# standalone: one pod does everything, and keeps its data on a volume. It needs neither Argo
# nor S3. It measures and decides every quarter of an hour, and trains every night.
# The values engine, store, workflows, schedules, training and those of the other
# programs apply to the mode cluster only.
mode: cluster
# -- The engine of the pipelines: argo (Argo Workflows 3.7 or 4.1), or jobs (plain Kubernetes
# Jobs, which the controller starts and watches).
engine: argo

global:
  # -- Replaces the registry of all images.
  imageRegistry: ""
  # -- Names of Secrets to pull images with.
  imagePullSecrets: []

image:
  registry: ghcr.io/self-scaling
  # -- Tag of all images. The default is the chart's appVersion. `latest` is refused.
  tag: ""
  pullPolicy: IfNotPresent

store:
  # -- URL of the store, as s3://bucket/prefix?endpoint=minio.storage:9000&insecure=true.
  # If it is empty, the Secret below has it, under the key storeURL.
  url: ""
  # -- Secret with the credentials. The chart does not create it.
  existingSecret: self-scaling-s3
  keys:
    storeURL: STORE_URL
    accessKeyID: AWS_ACCESS_KEY_ID
    secretAccessKey: AWS_SECRET_ACCESS_KEY
  # -- Set it to false if the platform gives the pods an identity (IRSA, workload identity).
  # Then only store.url is used.
  credentials: true
  # -- Secret with a file ca.crt of certificate authorities to trust. Name the file in the
  # URL: ca=/etc/self-scaling/ca/ca.crt.
  existingCASecret: ""

# How components are found.
discovery:
  # -- The labels of pods that name the service and the component. The first entry that
  # matches applies. An entry is aeros, assist-iot, aeros-orchestrator, recommended, or a
  # pair of label keys such as team.example/app=team.example/part. A workload without such
  # labels is found if it has an autoscaler, and goes by its own name.
  labels: [aeros, assist-iot, aeros-orchestrator, recommended]
  # -- Kinds of workloads with a /scale subresource, besides Deployments and StatefulSets, such
  # as {group: apps.kruise.io, resource: clonesets}. The programs get the permissions to read
  # and to scale them.
  scalables: []
  # -- The end of the name of each ScalingPolicy that self-scaling creates, such as -found. Set it if
  # your Helm charts bring policies with the names of their services.
  policySuffix: ""
# -- Namespaces whose components are scaled. Empty means all namespaces but those whose names begin
# with kube-. Then the chart makes ClusterRoles instead of Roles.
watchNamespaces: []

# The source of usage. Without Prometheus, the controller or the standalone pod reads the
# metrics API once a minute. The metrics API has no history.
prometheus:
  # -- URL of a Prometheus server that scrapes the kubelets and kube-state-metrics. It has a
  # history, and is then the source of all stored usage. Only live floors still use the metrics
  # API.
  url: ""
  # -- Secret with the login for the server, in the form of http_config in the files of
  # Prometheus: basic_auth, authorization, oauth2, tls_config, http_headers, or sigv4 for
  # Amazon's managed service. Certificates and passwords are part of the text, not paths.
  existingSecret: ""
  # -- Key of the login in the Secret.
  key: http_config
  # -- Labels that select the series of this cluster in a server that has those of several, such
  # as {cluster: eu-1}.
  labels: {}
  # -- Metrics that the load of a policy may read. "vllm:*" allows their series in the policy's own
  # namespace, and "shop/kafka_*" all their series for the namespace shop. The controller then gets
  # the login, too.
  loadMetrics: []
# -- How much history the first run, and every run of the pipeline full, reads from Prometheus.
backfill: 672h

# Holidays and events. Training leaves out the hours that a calendar marks. They are forecast
# from their earlier occurrences.
# -- iCalendar files (RFC 5545). Each entry has the text (ics), or the name of a ConfigMap in the
# namespace of the release (configMap) and its key (key). Without a key, all keys that end in
# .ics count. service limits the calendar to one service. kind is holidays or events, if the
# calendar does not say it itself:
#   - {service: shop, kind: events, configMap: sales, key: autumn.ics}
calendars: []
# -- Time zones of the users of services, such as {service: shop, zone: Europe/Madrid}. An entry
# without a service applies to all others. The default is UTC.
timeZones: []

# The steps. args are flags of the program. The flags of the pipeline follow them.
collector:
  image: {repository: collector, tag: "", digest: ""}
  args: []
  # -- Seconds after which an attempt is stopped.
  activeDeadlineSeconds: 300
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 256Mi}
  serviceAccount:
    # -- Name of an existing ServiceAccount. By default, the chart makes one.
    name: ""
    annotations: {}
dataset:
  image: {repository: dataset, tag: "", digest: ""}
  args: []
  activeDeadlineSeconds: 1800
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  serviceAccount:
    name: ""
    annotations: {}
trainer:
  image: {repository: trainer, tag: "", digest: ""}
  args: []
  activeDeadlineSeconds: 3600
  resources:
    requests: {cpu: 500m, memory: 256Mi}
    limits: {memory: 1Gi}
  serviceAccount:
    name: ""
    annotations: {}
inference:
  image: {repository: inference, tag: "", digest: ""}
  args: []
  activeDeadlineSeconds: 300
  resources:
    requests: {cpu: 10m, memory: 128Mi}
    limits: {memory: 512Mi}
  serviceAccount:
    name: ""
    annotations: {}
review:
  # -- The step has the ServiceAccount of dataset: both need only the store.
  image: {repository: review, tag: "", digest: ""}
  args: []
  activeDeadlineSeconds: 3600
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 512Mi}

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
  nodeSelector: {}
  tolerations: []
  # -- The pod that stores the record of a run at its end if controller.enabled is false. It uses
  # the controller's image.
  report:
    activeDeadlineSeconds: 120
    resources:
      requests: {cpu: 10m, memory: 32Mi}
      limits: {memory: 128Mi}
  # -- ServiceAccount of pods that are not steps. They need only the permissions for Argo.
  serviceAccount:
    name: ""
    annotations: {}

# The schedules of the pipelines, as lists of cron expressions.
schedules:
  timezone: Etc/UTC
  # Measures usage, and then decides and applies the floors.
  cycle:
    enabled: true
    cron: ["*/15 * * * *"]
    # -- Seconds after its time in which a missed run still starts.
    startingDeadlineSeconds: 600
    suspend: false
  train:
    enabled: true
    cron: ["5 0 * * *"]
    startingDeadlineSeconds: 3600
    suspend: false
  # -- A schedule for measuring alone, with the keys of cycle. If collect or infer has a key, these two
  # pipelines run instead of cycle, and take their other keys from it.
  collect: {}
  # -- A schedule for deciding alone.
  infer: {}

# Trainings besides those of the schedule.
training:
  # -- Starts a training when a component first has enough history, and when forecasts are no
  # longer better than the usage of the day before.
  onDemand: true
  # -- The shortest time between such a training and the one before it.
  interval: 6h

# How long the store keeps data. docs/store.md has the sizes.
retention:
  # -- Deletes old data. If it is false, the store grows without limit.
  enabled: true
  # -- The time of the deletion, in the time zone of the schedules; in the mode standalone, UTC.
  cron: ["30 2 * * *"]
  # -- How long forecasts are kept, at least 48h. 0s keeps them for good, as with the next two.
  forecasts: 48h
  # -- How long decisions are kept. They stay at least as long as forecasts.
  decisions: 336h
  # -- How long the daily balances are kept, at least 192h.
  balances: 8784h
  # -- Applies these three to a store that version 0.1.0 has begun, too. Otherwise it grows without limit.
  oldStore: false
  # -- The number of trainings whose models are kept.
  models: 31
  # -- How long the records of runs and their intermediate files are kept. It must not be
  # shorter than grace.
  runs: 336h
  # -- Younger files are never deleted. It must be at least 1h.
  grace: 48h

crds:
  # -- Installs the CustomResourceDefinition of ScalingPolicy, unless the cluster has one that
  # does not belong to this release.
  enabled: true
  # -- Keeps the definition and all policies when the release is uninstalled.
  keep: true

rbac:
  # -- Creates Roles and RoleBindings. If it is false, an administrator must create them.
  create: true
  # ClusterRoles for users. The chart binds them to nobody. NAMESPACE-NAME-view may read the REST
  # interface and the policies, and NAMESPACE-NAME-edit may also make changes through them.
  userRoles:
    enabled: true
    # -- Adds their permissions to the cluster's own roles view, edit and admin.
    aggregate: true

admissionPolicy:
  # -- Creates ValidatingAdmissionPolicies, which Kubernetes 1.30 or newer has. The controller may then
  # start nothing but the pipelines of this chart, and no program writes to the namespaces of
  # Kubernetes itself.
  enabled: true
  # -- What keeps a floor through a deployment: policy (a MutatingAdmissionPolicy), webhook or none.
  # auto is policy where the cluster serves that, else webhook from Kubernetes 1.30 on. It is none
  # if enabled is false.
  keepFloors: auto
  # -- Port of the pod that serves the webhook. The API server must be able to reach it on the nodes.
  # The firewall of a private GKE cluster admits only 443 and 10250 by default, so set 10250 there.
  webhookPort: 9443

# The controller. It reads usage, starts missed runs, updates the status of policies and
# releases floors.
controller:
  enabled: true
  replicas: 2
  image: {repository: controller, tag: "", digest: ""}
  args: []
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 256Mi}
  serviceAccount:
    name: ""
    annotations: {}
  pdb: {enabled: true}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# Access to the REST interface, also to that of a standalone pod. A caller needs a token of the
# cluster and the permissions of rbac.userRoles.
access:
  # -- The audience of tokens. Nobody can use a token for `self-scaling` elsewhere. If the audience is
  # empty, the interface also accepts tokens for the API server, such as those of kubeconfigs. Who
  # reads such a token on its way has all rights of its owner.
  audience: self-scaling
  # -- Creates the ServiceAccounts NAME-editor and NAME-viewer for people who use `kubectl selfscale`. They
  # have permissions in the REST interface only. Bind the Role of the same name to people who may use them.
  accounts: true

# The login to the page, through the OIDC provider that the cluster trusts.
login:
  # -- URL of the provider. Empty means that there is no login.
  issuer: ""
  # -- A client of the provider whose ID tokens the cluster accepts.
  clientID: ""
  # -- URL of the page, as browsers see it. The client must allow redirects to /login/callback below it.
  url: ""
  # -- Scopes besides openid. They must give the claims that the cluster takes user and groups from.
  # Of this default list, only those that the provider offers are asked for. Any other list is sent as it is.
  scopes: [email, profile, groups]
  # -- Secret with sessionKey, at least 32 random characters, and, if the provider needs them,
  # clientSecret and ca.crt. It is read at the start.
  existingSecret: ""

prices:
  # -- The prices of a CPU core and of a GiB of memory for an hour. They turn savings into money.
  coreHour: 0
  gibHour: 0
  # -- The name of the currency, such as EUR.
  currency: ""

# The REST interface and the page.
api:
  enabled: true
  # -- URL of Argo's own page. The page of self-scaling links its runs to it.
  argoUI: ""
  tls:
    # -- Secret with a certificate and its key (tls.crt and tls.key), as cert-manager makes it. The
    # interface then speaks HTTPS, and KEDA's port TLS. A renewed certificate is used at once.
    existingSecret: ""
  # -- Secret with credentials that may only read the store, under the keys of store.keys. The API
  # writes nothing there, unless controller.enabled is false. If it is empty, the API has the credentials
  # of store.existingSecret.
  readOnlySecret: ""
  # -- Answer external triggers of KEDA at port 9091, without a token. A ScaledObject then has
  # the floor as a trigger, and self-scaling need not write to it.
  keda: {enabled: false}
  replicas: 2
  image: {repository: api, tag: "", digest: ""}
  args: []
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 256Mi}
  serviceAccount:
    name: ""
    annotations: {}
  service: {type: ClusterIP, port: 80}
  pdb: {enabled: true}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# An Ingress for the REST interface and the page, also for those of a standalone pod.
ingress:
  enabled: false
  # -- The IngressClass. The default is that of the cluster.
  className: ""
  annotations: {}
  # -- Host names, at least one.
  hosts: []
  # -- Certificates, such as {secretName: scaling-tls, hosts: [scaling.example.org]}. Without a
  # certificate, tokens are sent unencrypted.
  tls: []
  # -- The pods of the Ingress controller, in the form of networkPolicy.ingressFrom. They may
  # connect to the interface, but not to the metrics. It is needed if networkPolicy.ingressFrom
  # names only other pods.
  from: []

# Traces of requests, and of the runs and steps that they start.
tracing:
  # -- URL of an OpenTelemetry collector (OTLP over HTTP), such as
  # http://collector.observability:4318. If it is empty, there are no traces.
  endpoint: ""

# The pod of the mode standalone, for edge nodes. Its memory is enough for a hundred components,
# including their training.
standalone:
  image: {repository: selfscale, tag: "", digest: ""}
  args: []
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 128Mi}
  serviceAccount:
    name: ""
    annotations: {}
  persistence:
    size: 1Gi
    storageClassName: ""
    # -- Name of an existing PersistentVolumeClaim. By default, the chart makes one.
    existingClaim: ""
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# The hooks that run when the release is uninstalled. They release every floor, delete the HPAs
# that self-scaling has made, and remove all runs at the end. They use the image of the controller
# or of the standalone pod, and have permissions of their own, which exist only while they run.
restore:
  enabled: true
  # -- Seconds after which a hook fails. If the first one fails, the uninstall fails. Give helm
  # uninstall a longer --timeout.
  activeDeadlineSeconds: 240
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 256Mi}
  serviceAccount:
    name: ""
    annotations: {}
  nodeSelector: {}
  tolerations: []

networkPolicy:
  # -- Denies all traffic of the pods of this chart, except the traffic that they need.
  enabled: false
  # -- Allows DNS queries. The API needs them to find the controller, and all programs if the URL of the
  # store or of Prometheus has a host name.
  dns: true
  # -- Ports of the API server, the store, Prometheus and the OpenTelemetry collector. The last two
  # count only if their URL is set.
  apiServerPorts: [443, 6443]
  storePorts: [443, 9000]
  prometheusPorts: [443, 9090]
  tracingPorts: [443, 4318]
  # -- The peers that may connect to the API and to the metrics. Empty means all.
  ingressFrom: []

metrics:
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}
  dashboard:
    enabled: false
    # -- Label by which Grafana's sidecar finds dashboards.
    labels: {grafana_dashboard: "1"}

# The pod of `helm test`.
tests:
  enabled: true
