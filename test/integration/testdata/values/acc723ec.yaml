# Default values for the Sluice chart. values.schema.json defines their types and limits.
# `make generate` copies the comments that start with two dashes to README.md.

# The CRDs are not part of the Helm release. If you uninstall the release,
# the CRDs and all their resources are kept.
crds:
  # -- Allow the operator to create missing CRDs at startup, and to update the CRDs that it created. It
  # never changes Strimzi's CRDs. If you disable this, apply the output of `sluice crds` yourself with
  # `kubectl apply --server-side`.
  install: true

# -- Limit Sluice to these namespaces, with a Role in each and no cluster-wide permissions. An empty
# list means all namespaces. If you list any, also set `webhook.enabled`, `crds.install` and
# `metrics.secure` to false.
watchNamespaces: []

rbac:
  # -- Built-in Kubernetes roles that gain permissions for Kafka resources. By default, `view` can read
  # them, and `edit` and `admin` can also write KafkaTopics. Adding `admin` lets that role write all
  # kinds; read docs/explanation/security.md first. This value does not apply with `watchNamespaces`.
  aggregateTo: [view, edit]

image:
  # -- Operator image, without the tag.
  # -- Image tag. The default is the chart's `appVersion`.
  tag: ""
  # -- Image digest, which takes precedence over the tag. An example is `sha256:4f53…`.
  digest: ""
  # -- Image pull policy: `Always`, `IfNotPresent` or `Never`.
  pullPolicy: IfNotPresent
# -- Image pull Secrets, such as `[{name: my-registry}]`.
imagePullSecrets: []

# -- Number of operator pods. Every pod serves the webhooks, and the leader runs the controllers.
replicas: 2

# -- Controllers to run. `topic` applies KafkaTopics to Kafka. `cluster` runs each Kafka that has the
# annotation `sluice.dev/managed: "true"`. `rebalance` reassigns partitions for rebalances and scaling.
# `volumes` restarts Strimzi's pods when their templated volumes change; it runs only with
# `webhook.enabled`, because the webhook adds the volumes to new pods.
controllers: [topic, cluster, rebalance, volumes]

# -- Kafka clusters that have no Kafka resource, but whose topics Sluice manages. A KafkaTopic belongs
# to an entry if it is in one of the entry's namespaces and its `strimzi.io/cluster` label matches the
# entry's name. Each entry can set its own `alterableConfig` and `skipClusterConfigReview`. See the
# example in values.yaml.
externalClusters: []
#   - name: my-cluster
#     namespaces: [kafka]
#     bootstrapServers: ["kafka-1.example.com:9092"]
# The remaining fields are optional. The Secrets must be in the operator's namespace, and the chart grants
# permission to read them. docs/reference/client-properties.md lists the keys of a credentials Secret.
#     tls: {enabled: true, ca: {secret: my-ca, key: ca.crt}}
#     credentials: {secret: my-credentials}
#     replicasEngine: builtin
# These fields work like the values under `topics`, but apply only to this cluster:
#     alterableConfig: retention.ms,cleanup.policy
#     skipClusterConfigReview: true
# Set this only if a different cluster has the same cluster ID; see docs/reference/topics.md:
#     distinctCluster: true

# -- Your own rules for KafkaTopics, such as limits on names, replicas and retention. See
# docs/guides/policies.md. A Job checks them before Helm changes anything.
policies: []

topics:
  # -- Label selector for the KafkaTopics that Sluice manages, such as `team=payments`. An empty
  # selector matches all KafkaTopics. If a KafkaTopic stops matching, its topic stays in Kafka.
  selector: ""
  # -- Maximum number of topics that are reconciled together.
  maxBatchSize: 1000
  # -- How long a batch waits for more topics after the first topic arrives.
  maxBatchLinger: 100ms
  # -- How often every topic is compared with Kafka to detect drift.
  resyncInterval: 120s
  # -- How long Kafka must be unreachable before Sluice reports the outage in the status of KafkaTopics.
  unreachableAfter: 2m
  # -- Number of batches that run at the same time in each Kafka cluster.
  workers: 1
  # -- Keep a deleted KafkaTopic until its topic has been deleted from Kafka. Without finalizers, a
  # topic stays in Kafka if its KafkaTopic is deleted while no operator pod is the leader.
  useFinalizers: true
  # -- What happens to KafkaTopics that are deleted while Kafka is unreachable. With `wait`, they remain
  # until Kafka is reachable. With `orphan`, they are deleted after `orphanAfter`, and their topics stay
  # in Kafka. A namespace can override this value with the annotation `sluice.dev/on-unreachable`.
  onUnreachable: wait
  # -- How long Kafka has to be unreachable before `orphan` applies.
  orphanAfter: 10m
  # -- Skip the broker config check that warns about `auto.create.topics.enable=true`. The check needs
  # the `DESCRIBE_CONFIGS` permission on the cluster.
  skipClusterConfigReview: false
  credentials:
    # -- Secrets that the operator may read, such as `[{namespace: kafka, name: topic-operator}]`. List
    # each Secret that a Kafka names in the annotation `sluice.dev/topics-credentials` or
    # `sluice.dev/cruise-control-credentials`. The namespaces must already exist. See
    # docs/explanation/security.md for the settings that these Secrets must not contain. With the
    # `cluster` controller and `clusters.certificates`, the operator can already read all Secrets
    # wherever it may run clusters.
    secrets: []
    # -- Allow the operator to read all Secrets in the namespaces that it watches.
    anySecret: false
  # -- Topic configs that Sluice may change on existing topics: `ALL`, `NONE`, or a comma-separated
  # list. New topics are always created with all their configs. Use this for managed services that allow
  # only some configs to be changed.
  alterableConfig: ALL

clusters:
  # -- Run Kafka clusters only in these namespaces, which must already exist. A Role in each namespace
  # grants the necessary permissions. The webhooks and the other controllers are not limited. An empty
  # list means all namespaces.
  namespaces: []
  # -- How often a Kafka cluster is reconciled when nothing changes in Kubernetes. The deprecated value
  # `lookInterval` takes precedence if it is set.
  resyncInterval: 2m
  # -- How long a cordoned broker must have no replicas before it is removed.
  emptyFor: 5s
  # -- How long a broker that cannot be cordoned must have no replicas before it is removed. This
  # applies if the broker is down or Kafka is older than 4.3.
  emptyForUncordoned: 30s
  # -- How long to wait after a Kafka pod gets its address before another pod is restarted or evicted.
  # This gives clients time to find the new address.
  settleTime: 1m
  # -- Number of Kafka clusters whose Kubernetes objects are read at the same time.
  workers: 4
  # -- Encrypt clusters with certificates from cert-manager, if it is installed. This lets the operator
  # read and write all Secrets wherever it may run clusters, because it creates Secrets in each Kafka's
  # namespace and RBAC cannot select by label. If you disable this, the operator loses that permission,
  # and clusters that Sluice runs cannot use TLS.
  certificates: true
  # -- Create a NetworkPolicy for each cluster. If you disable this, Sluice deletes these policies,
  # `networkPolicyPeers` has no effect, and you must protect ports 9090 and 9091 yourself.
  networkPolicy: true
  # -- Allow pods that do not meet the restricted Pod Security Standard in clusters that Sluice runs.
  # Anyone who can write a Kafka can then run privileged containers and take control of a Kubernetes
  # node.
  allowPrivilegedPods: false
  # -- Kubernetes cluster domain, used for the DNS names in node certificates. By default, the operator
  # takes the domain from its pod's DNS search list.
  domain: ""

webhook:
  # -- Serve the admission webhooks and register them with the API server.
  enabled: true
  # -- Container port for the webhooks.
  port: 9443
  # -- Refuse configs that are ignored or would make writes fail, instead of warning about them.
  strictConfig: false
  # -- Warn instead of refusing, except where a rule protects data or other tenants. See docs/guides/warn-only.md.
  warnOnly: false
  # -- What happens to creations and updates while Sluice is down: `Fail` refuses them, and `Ignore` accepts
  # them unchecked. The deletion checks and the pod webhook are not affected. See docs/guides/warn-only.md.
  failurePolicy: Fail
  # -- Annotations for both webhook configurations.
  # @default -- `admissions.enforcer/disabled: "true"`, which keeps AKS from changing their selectors
  annotations:
    admissions.enforcer/disabled: "true"
  # -- Label selector for the namespaces in which resources are validated. An empty selector matches all
  # namespaces. The label `sluice.dev/admission: disabled` always excludes a namespace.
  namespaceSelector: {}
  # -- Label selector for the namespaces in which pods get templated volumes. An empty selector matches
  # all namespaces. You cannot combine this value with the `volumes` controller.
  podNamespaceSelector: {}
  url:
    # -- Address (`host:port`) that the API server calls instead of the Service. Set this only if the
    # operator runs outside the cluster.
    host: ""

certificates:
  # -- Lifetime of the webhook certificate, which must be at least an hour with cert-manager. The
  # certificate is renewed after two thirds of its lifetime.
  validity: 2160h
  # -- How long to wait after publishing a new CA before serving a certificate signed by that CA.
  propagationDelay: 30s
  # -- How long an old CA is still published after a rotation.
  retireAfter: 1h

certManager:
  # -- Get the webhook certificate from cert-manager, which must already be installed. The cainjector is
  # not needed.
  enabled: false
  issuerRef:
    # -- Name of an existing issuer. By default, the chart creates a self-signed issuer.
    name: ""
    # -- `Issuer`, `ClusterIssuer`, or the kind of an external issuer.
    kind: Issuer
    # -- API group of the issuer.
    group: cert-manager.io
  privateKey:
    # -- Private key algorithm: `ECDSA` or `RSA`. Choose an algorithm that your issuer supports.
    algorithm: ECDSA
    # -- (int) Key size in bits.
    # @default -- 256 for ECDSA, 2048 for RSA
    size: null

metrics:
  # -- Serve Prometheus metrics.
  enabled: true
  # -- Metrics port on the container and the Service.
  port: 8443
  # -- Serve metrics over TLS, and only to clients that are authorized to get `/metrics`. To authorize a
  # client, bind the ClusterRole `<release>-metrics-reader` to its ServiceAccount.
  secure: true
  serviceMonitor:
    # -- Create a ServiceMonitor for the Prometheus Operator. With `metrics.secure`, the chart also
    # creates a token for scraping.
    enabled: false
    # -- Labels that your Prometheus uses to select the ServiceMonitor.
    labels: {}
    # -- Scrape interval, such as `30s`. By default, Prometheus uses its own interval.
    interval: ""
    # -- Relabeling rules for the scraped metrics, for example to copy the label `cluster` for Thanos.
    metricRelabelings: []
    # -- TLS settings for verifying the metrics certificate. By default, Prometheus does not verify the
    # certificate. See docs/reference/monitoring.md.
    tlsConfig: {}
  prometheusRule:
    # -- Create a PrometheusRule with the alerts in docs/guides/alerts.md.
    enabled: false
    # -- Labels that your Prometheus uses to select the PrometheusRule.
    labels: {}
    # -- Labels to add to every alert, for routing.
    alertLabels: {}
    # -- Names of alerts to leave out.
    disabled: []
  dashboard:
    # -- Create a ConfigMap with a Grafana dashboard.
    enabled: false
    # -- Labels that Grafana's sidecar uses to select the ConfigMap.
    labels:
      grafana_dashboard: "1"
    # -- Namespace for the ConfigMap. The default is the release namespace.
    namespace: ""

health:
  # -- Container port for the liveness and readiness probes.
  port: 8081

debug:
  # -- Serve `/debug/pprof` and `/debug/resync` on the metrics port. Clients must be authorized for
  # these `nonResourceURLs`, and `metrics.secure` must be true.
  enabled: false

uninstall:
  # -- Run a Job after `helm uninstall` that removes Sluice's finalizers, so that resources and
  # namespaces can be deleted. Topics and PVCs are kept.
  removeFinalizers: true
  # -- Additional labels for the pod of this Job, and of the Job that checks the image and `policies`.
  podLabels: {}
  # -- Annotations for the pod of this Job, and of the Job that checks the image and `policies`.
  podAnnotations: {}

log:
  # -- Log level: `debug`, `info`, `error`, or a number. Higher numbers are more verbose.
  level: info
  # -- Log format: `json` or `console`.
  format: json

# -- Additional arguments for `sluice operator`, such as `--kube-api-burst=500`. They override the
# arguments that the chart sets.
extraArgs: []
# -- Additional environment variables for the operator container.
extraEnv: []
# -- Additional volumes for the operator pods.
extraVolumes: []
# -- Additional volume mounts for the operator container.
extraVolumeMounts: []

serviceAccount:
  # -- Annotations for the operator's ServiceAccount, for example to assign an IAM role.
  annotations: {}

# -- CPU and memory for the operator container. See docs/explanation/performance.md for measurements.
# The chart sets `GOMEMLIMIT` to 90% of the memory limit, unless you set the variable in `extraEnv`.
resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 512Mi

# -- Pod security context. The default sets no user ID, so that OpenShift can assign one. On other
# platforms, the pods run as the image's user.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault
# -- Container security context.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# -- Additional annotations for the operator pods.
podAnnotations: {}
# -- Additional labels for the operator pods.
podLabels: {}
# -- Node selector for the operator pods.
nodeSelector: {}
# -- Tolerations for the operator pods.
tolerations: []
# -- Affinity rules for the operator pods. If this is empty, the pods prefer separate nodes.
affinity: {}
# -- Topology spread constraints. A constraint without a `labelSelector` selects the operator pods.
# @default -- spread across nodes and zones where possible
topologySpreadConstraints:
  - {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
  - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}
# -- Priority class for the operator pods. Use a priority at least as high as Kafka's, or Kafka pods can
# preempt the operator, which they need for their racks and templated volumes.
priorityClassName: ""

# -- Run the operator pods in the host network. Use this if the API server cannot reach pod addresses.
# Each replica needs its own node, on which `webhook.port`, `metrics.port` and `health.port` are free.
hostNetwork: false
# -- DNS policy for the operator pods.
# @default -- `ClusterFirst`, or `ClusterFirstWithHostNet` with `hostNetwork`
dnsPolicy: ""
# -- Deployment update strategy. By default, a new pod becomes ready before an old pod stops. With
# `hostNetwork`, the old pod stops first to free its ports.
strategy: {}

networkPolicy:
  # -- (bool) Create a NetworkPolicy for the operator's pods.
  # @default -- `true` with `watchNamespaces`, otherwise `false`
  enabled: null
  # -- Peers that may call the webhooks, such as an `ipBlock` for the API servers. An empty list allows
  # all peers.
  webhookFrom: []
  # -- Peers that may scrape the metrics. An empty list allows the pods in the operator's namespace.
  metricsFrom: []
  # -- Egress rules, which must allow the API server, DNS, Kafka and Cruise Control if you use it. An
  # empty list leaves egress unrestricted.
  egress: []

podDisruptionBudget:
  # -- Create a PodDisruptionBudget if there is more than one replica.
  enabled: true
  # -- Number or percentage of pods that may be evicted at the same time.
  maxUnavailable: 1
