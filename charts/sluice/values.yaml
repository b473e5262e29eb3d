# Values of the Sluice chart. values.schema.json has their types and limits.
# `make generate` copies the comments that start with two dashes to README.md.

# Custom resource definitions. They are not part of the release: if you uninstall it,
# the CRDs and all their resources are kept.
crds:
  # -- Allow the operator to create missing CRDs when it starts, and to update those that it
  # created. It never changes Strimzi's. If you disable this, apply them yourself:
  # `sluice crds | kubectl apply --server-side -f -`.
  install: true

# -- Work only in these namespaces, with a Role in each and no cluster-wide permissions. Empty
# for all namespaces. Also set `webhook.enabled`, `crds.install` and `metrics.secure` to false.
watchNamespaces: []

rbac:
  # -- Built-in roles of Kubernetes that get permissions for Kafka resources: `view` reads them,
  # `edit` also writes KafkaTopics, and Kubernetes gives both to `admin`. Add `admin` to let it write
  # all kinds, after reading docs/explanation/security.md. Not with `watchNamespaces`.
  aggregateTo: [view, edit]

image:
  # -- Image of the operator, without the tag.
  repository: ghcr.io/sluice-kafka/sluice
  # -- Tag of the image. The default is the chart's `appVersion`.
  tag: ""
  # -- Digest of the image, such as `sha256:4f53…`. It takes precedence over the tag.
  digest: ""
  # -- `Always`, `IfNotPresent` or `Never`.
  pullPolicy: IfNotPresent
# -- Secrets to pull the image with, such as `[{name: my-registry}]`.
imagePullSecrets: []

# -- Number of pods. All of them serve webhooks, and the leader runs the controllers.
replicas: 2

# -- Controllers to run. `topic` applies KafkaTopics to Kafka. `cluster` runs each Kafka with
# the annotation `sluice.dev/managed: "true"`. `rebalance` moves replicas between brokers, for
# KafkaRebalances. `volumes` restarts pods that Strimzi created when their templated volumes
# change; it runs only with `webhook.enabled`, because new pods get their volumes there.
controllers: [topic, cluster, rebalance, volumes]

# -- Kafka clusters without a Kafka resource whose topics Sluice manages: those in one of the
# namespaces whose label strimzi.io/cluster has the name. An entry can have its own `alterableConfig`
# and `skipClusterConfigReview`. values.yaml has an example.
externalClusters: []
#   - name: my-cluster
#     namespaces: [kafka]
#     bootstrapServers: ["kafka-1.example.com:9092"]
# The following is optional. The Secrets are in the namespace of the operator, which gets
# permission to read them. docs/guides/credentials.md lists the keys of credentials.
#     tls: {enabled: true, ca: {secret: my-ca, key: ca.crt}}
#     credentials: {secret: my-credentials}
#     replicasEngine: builtin
# As the values of the same name in topics, but only for this cluster:
#     alterableConfig: retention.ms,cleanup.policy
#     skipClusterConfigReview: true
# Only if a different cluster has the same cluster ID; see docs/guides/external-kafka.md:
#     distinctCluster: true

topics:
  # -- Label selector for the KafkaTopics that Sluice manages, such as team=payments; empty
  # selects all. If a KafkaTopic no longer matches, its topic stays in Kafka.
  selector: ""
  # -- Maximum number of topics that are reconciled together.
  maxBatchSize: 1000
  # -- How long a batch waits for more topics after its first.
  maxBatchLinger: 100ms
  # -- How often every topic is compared with Kafka.
  resyncInterval: 120s
  # -- If Kafka is unreachable for this long, the status of topics that are not Ready says so.
  unreachableAfter: 2m
  # -- Number of batches that run at the same time in each Kafka cluster.
  workers: 1
  # -- Keep a deleted KafkaTopic until its topic is deleted from Kafka. If you disable this, and
  # a KafkaTopic is deleted while no operator leads, its topic stays in Kafka.
  useFinalizers: true
  # -- What happens to KafkaTopics that are deleted while Kafka is unreachable. With wait, they
  # stay until Kafka is reachable. With orphan, they are deleted after orphanAfter, and their
  # topics stay in Kafka. The annotation sluice.dev/on-unreachable of a namespace overrides
  # this.
  onUnreachable: wait
  # -- How long Kafka has to be unreachable before `orphan` applies.
  orphanAfter: 10m
  # -- Do not read the options of the brokers to warn about auto.create.topics.enable=true.
  # This check needs permission to DESCRIBE_CONFIGS on the cluster.
  skipClusterConfigReview: false
  credentials:
    # -- Secrets that the operator may read for the annotations `sluice.dev/topics-credentials` and
    # `sluice.dev/cruise-control-credentials` of a Kafka, such as
    # `[{namespace: kafka, name: topic-operator}]`. Their namespaces have to
    # exist. docs/guides/credentials.md lists what they cannot contain. With `clusters.certificates`,
    # the operator may read all Secrets anyway.
    secrets: []
    # -- Allow the operator to read all Secrets in the namespaces that it watches.
    anySecret: false
  # -- Options that Sluice changes on existing topics: ALL, NONE, or a comma-separated list. New
  # topics are created with all options. Use this for managed services whose users can
  # change only some options.
  alterableConfig: ALL

clusters:
  # -- Run clusters only in these namespaces, which have to exist. The operator gets the permissions
  # for that from a Role in each; admission and the other controllers are not limited. Empty for all.
  namespaces: []
  # -- How often a Kafka cluster is reconciled when nothing changes in Kubernetes. The deprecated
  # name `lookInterval` overrides it.
  resyncInterval: 2m
  # -- How long a cordoned broker has to be without replicas before it is removed.
  emptyFor: 5s
  # -- The same for a broker that cannot be cordoned, because it is down or Kafka is older
  # than 4.3.
  emptyForUncordoned: 30s
  # -- How long a Kafka pod must have had its address before another one is restarted or evicted,
  # so that clients can find it.
  settleTime: 1m
  # -- Number of Kafka clusters that are reconciled at the same time.
  workers: 4
  # -- Encrypt clusters with certificates from cert-manager, if it is installed. This lets the
  # operator read and write all Secrets wherever it may run clusters: it creates those of a cluster in the
  # namespace of its Kafka, and RBAC cannot select by label. If you disable this, the operator
  # has no such permission, and clusters that Sluice runs cannot use TLS.
  certificates: true
  # -- Give each cluster a NetworkPolicy. If you disable this, Sluice deletes these policies:
  # `networkPolicyPeers` have no effect, and you have to protect ports 9090 and 9091 yourself.
  networkPolicy: true
  # -- Allow pods that do not meet the restricted Pod Security Standard in clusters that Sluice
  # runs. Everybody who can write a Kafka can then run privileged containers, and so control
  # the node.
  allowPrivilegedPods: false
  # -- DNS domain of the Kubernetes cluster, for the names in the certificates of nodes. If it is
  # empty, the operator takes it from the DNS search list of its pod.
  domain: ""

webhook:
  # -- Serve the admission webhooks and register them with the API server.
  enabled: true
  # -- Port of the webhooks in the pod.
  port: 9443
  # -- Refuse options that are ignored or make writes fail, instead of warning about them.
  strictConfig: false
  # -- Warn instead of refusing, except where a rule protects data or other tenants. See docs/guides/warn-only.md.
  warnOnly: false
  # -- Annotations of both webhook configurations.
  # @default -- `admissions.enforcer/disabled: "true"`, which keeps AKS from changing their selectors
  annotations:
    admissions.enforcer/disabled: "true"
  # -- Label selector for the namespaces in which resources are checked; empty for all. The label
  # `sluice.dev/admission: disabled` still excludes a namespace.
  namespaceSelector: {}
  # -- Label selector for the namespaces in which pods get templated volumes; empty for all. Not with
  # the controller `volumes`.
  podNamespaceSelector: {}
  url:
    # -- host:port that the API server calls instead of the Service. Set it only if the operator
    # runs outside of the cluster.
    host: ""

certificates:
  # -- Validity of the serving certificate, at least an hour with cert-manager. The certificate
  # is renewed after two thirds of it.
  validity: 2160h
  # -- How long a new CA is published before a certificate that it issued is used.
  propagationDelay: 30s
  # -- How long an old CA is still published after a rotation.
  retireAfter: 1h

certManager:
  # -- Get the serving certificate from cert-manager, which must already be installed. Its
  # cainjector is not needed.
  enabled: false
  issuerRef:
    # -- Name of an existing issuer. If it is empty, the chart creates a self-signed one.
    name: ""
    # -- `Issuer`, `ClusterIssuer`, or the kind of an external issuer.
    kind: Issuer
    # -- API group of the issuer.
    group: cert-manager.io
  privateKey:
    # -- `ECDSA` or `RSA`, for an issuer that signs only one of them.
    algorithm: ECDSA
    # -- (int) Size of the key in bits.
    # @default -- 256 for ECDSA, 2048 for RSA
    size: null

metrics:
  # -- Serve Prometheus metrics.
  enabled: true
  # -- Port of the metrics in the pod and the Service.
  port: 8443
  # -- Serve metrics over TLS, and only to clients with permission to get /metrics: bind the
  # ClusterRole `<release>-metrics-reader` to their ServiceAccounts.
  secure: true
  serviceMonitor:
    # -- Create a ServiceMonitor for the Prometheus Operator, and with `metrics.secure` a token for it.
    enabled: false
    # -- Labels by which your Prometheus selects it.
    labels: {}
    # -- How often to scrape, such as `30s`. The default is that of your Prometheus.
    interval: ""
    # -- How Prometheus verifies the certificate. If this is empty, it does not: see docs/reference/monitoring.md.
    tlsConfig: {}
  prometheusRule:
    # -- Create a PrometheusRule with the alerts in docs/reference/monitoring.md.
    enabled: false
    # -- Labels by which your Prometheus selects it.
    labels: {}
    # -- Labels of all alerts, to route them.
    alertLabels: {}
    # -- Names of alerts to leave out.
    disabled: []
  dashboard:
    # -- Create a ConfigMap with a Grafana dashboard.
    enabled: false
    # -- Labels by which Grafana's sidecar selects it.
    labels:
      grafana_dashboard: "1"
    # -- Namespace of the ConfigMap. The default is that of the release.
    namespace: ""

health:
  # -- Port of the liveness and readiness probes in the pod.
  port: 8081

debug:
  # -- Serve `/debug/pprof` and `/debug/resync` at the address of the metrics, to clients with
  # permission for these `nonResourceURLs`. It needs `metrics.secure`.
  enabled: false

uninstall:
  # -- Run a Job after `helm uninstall` that removes the finalizers of Sluice, so that resources
  # and namespaces can be deleted. Topics and disks stay.
  removeFinalizers: true
  # -- Additional labels of the Job's pod.
  podLabels: {}
  # -- Annotations of the Job's pod.
  podAnnotations: {}

log:
  # -- debug, info, error, or a number; higher numbers log more.
  level: info
  # -- json or console.
  format: json

# -- Additional arguments of `sluice operator`, such as `--kube-api-burst=500`.
# They override the arguments that the chart sets.
extraArgs: []
# -- Additional environment variables of the container.
extraEnv: []
# -- Additional volumes of the pods.
extraVolumes: []
# -- Additional volume mounts of the container.
extraVolumeMounts: []

serviceAccount:
  # -- Annotations of the operator's ServiceAccount, such as an IAM role.
  annotations: {}

# -- Resources of the container; docs/guides/install.md has measurements. `GOMEMLIMIT` is set to 90 %
# of the memory limit, unless it is in `extraEnv`.
resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 512Mi

# -- Security context of the pods. It has no user ID, so that OpenShift can assign one.
# Elsewhere, the pods run as the user of the image.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault
# -- Security context of the container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# -- Additional annotations of the pods.
podAnnotations: {}
# -- Additional labels of the pods.
podLabels: {}
# -- Labels of the nodes that the pods may run on.
nodeSelector: {}
# -- Tolerations of the pods.
tolerations: []
# -- Affinity of the pods.
affinity: {}
# -- How the pods are spread. A constraint without a `labelSelector` selects the operator's pods.
# @default -- over nodes and zones, if possible
topologySpreadConstraints:
  - {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
  - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
# -- Priority class of the pods. Use one that is at least as high as that of Kafka: pods with
# templated volumes cannot be created without the webhook.
priorityClassName: ""

# -- Run the pods in the network of their nodes, for an API server that cannot reach pods. Each
# replica needs its own node, where `webhook.port`, `metrics.port` and `health.port` are free.
hostNetwork: false
# -- DNS policy of the pods.
# @default -- `ClusterFirst`, or `ClusterFirstWithHostNet` with `hostNetwork`
dnsPolicy: ""
# -- Update strategy of the Deployment. By default, a new pod is ready before an old one stops.
# With `hostNetwork`, an old pod stops first, to free its ports.
strategy: {}

networkPolicy:
  # -- (bool) Create a NetworkPolicy for the operator's pods.
  # @default -- `true` with `watchNamespaces`, otherwise `false`
  enabled: null
  # -- Peers that may call the webhooks, such as the `ipBlock` of the API servers. Empty for all.
  webhookFrom: []
  # -- Peers that may read the metrics. Empty for the pods in the operator's namespace.
  metricsFrom: []
  # -- Egress rules, which have to allow the API server, DNS, Kafka and any Cruise Control. If
  # there are none, the policy does not apply to egress.
  egress: []

podDisruptionBudget:
  # -- Create a PodDisruptionBudget if there is more than one replica.
  enabled: true
  # -- Number or percentage of pods that may be evicted at the same time.
  maxUnavailable: 1
