# Values of the Sluice chart. values.schema.json says what each may be.

# Custom resource definitions.
crds:
  # Install Sluice's custom resource definitions. Switch off where Strimzi's are
  # installed.
  install: true

# Where the image is: none is published yet, so name your own. Its entrypoint has to
# be sluice.
image:
  # The chart's appVersion where empty.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Webhooks are served by every replica, controllers run on the one that leads.
replicas: 2

# Controllers to run: topic keeps KafkaTopics and Kafka in step; cluster runs those
# Kafkas that carry the annotation sluice.dev/managed: "true"; volumes has pods
# that Strimzi made restarted, where that is allowed, to get templated volumes
# (only with webhook.enabled: without it new pods would lack them).
controllers: [topic, cluster, volumes]

# Kafka clusters that Sluice does not run. A KafkaTopic in one of the namespaces
# whose label strimzi.io/cluster says the name is kept in step with that Kafka:
#   - name: my-cluster
#     namespaces: [kafka]
#     bootstrapServers: ["kafka-1.example.com:9092"]
# An entry may also have the following. The Secrets are in the operator's own
# namespace, and it gets the right to read exactly these; docs/credentials.md lists
# the keys of credentials.
#     tls: {enabled: true, ca: {secret: my-ca, key: ca.crt}}
#     credentials: {secret: my-credentials}
#     replicasEngine: builtin
externalClusters: []

topics:
  # Label selector of the KafkaTopics that are kept, such as team=payments; all of them
  # where empty. A topic that leaves it is let go of and stays in Kafka.
  selector: ""
  # Topics that are reconciled together at most.
  maxBatchSize: 1000
  # How long a batch waits for more topics after its first.
  maxBatchLinger: 100ms
  # How often every topic is compared with Kafka.
  resyncInterval: 120s
  # How long Kafka may be unreachable before the status of topics that are not Ready
  # says so.
  unreachableAfter: 2m
  # Batches of one Kafka cluster that may run at the same time.
  workers: 1
  # Have a KafkaTopic wait until its topic is deleted from Kafka. Without, the topics
  # of those stay in Kafka that are deleted while no operator leads.
  useFinalizers: true
  # What becomes of KafkaTopics that are deleted while Kafka is unreachable: they wait
  # for it, or orphan their topics once it was unreachable for orphanAfter. The
  # annotation sluice.dev/on-unreachable of a namespace wins.
  onUnreachable: wait
  orphanAfter: 10m
  # Do not look at the brokers' options to warn of auto.create.topics.enable=true,
  # which takes the right to DESCRIBE_CONFIGS on the cluster.
  skipClusterConfigReview: false
  # Secrets that Kafkas name in the annotation sluice.dev/topics-credentials: the
  # operator may read no other. Their namespaces have to exist.
  credentials:
    #   - {namespace: kafka, name: topic-operator}
    secrets: []
    # Let it read every Secret of every namespace instead: what is named above does not
    # count then.
    anySecret: false
  # Options of topics that may be set, changed and deleted: ALL, NONE, or names with
  # commas between them. The others stay as Kafka has them. For a managed service that
  # lets its users alter only some.
  alterableConfig: ALL

clusters:
  # How often a Kafka cluster is looked at when nothing changes in Kubernetes.
  lookInterval: 2m
  # How long a broker has to be seen without replicas before it is removed, once it
  # takes no new ones.
  emptyFor: 5s
  # The same for a broker that cannot be kept from taking new ones: it is down, or
  # Kafka is older than 4.3.
  emptyForUncordoned: 30s
  # Kafka clusters that may be worked on at the same time.
  workers: 4

webhook:
  # Serve the admission webhooks and register them with the API server.
  enabled: true
  port: 9443
  # Refuse options that are ignored or make writes fail, instead of warning of them.
  strictConfig: false
  url:
    # For an operator outside the cluster: host:port that the API server calls in
    # place of the Service. Empty for one in the cluster.
    host: ""

certificates:
  # Validity of the serving certificate, which is renewed when two thirds are over.
  # cert-manager wants an hour at least.
  validity: 2160h
  # How long a new CA is published before a certificate under it is served.
  propagationDelay: 30s
  # How long an old CA stays published after a rotation.
  retireAfter: 1h

certManager:
  # Have cert-manager, which has to be installed before, issue the serving
  # certificate in place of Sluice. Its cainjector is not needed.
  enabled: false
  # An existing issuer; a self-signed one is made where the name is empty.
  issuerRef:
    name: ""
    kind: Issuer
    group: cert-manager.io

metrics:
  enabled: true
  port: 8443
  # Serve metrics over TLS, to those alone whose token the API server knows and
  # allows to get /metrics: bind the ClusterRole <release>-metrics-reader to them.
  secure: true

# /debug/pprof and /debug/resync beside the metrics, for those who may get, or post
# to, these nonResourceURLs.
debug:
  enabled: false

log:
  # debug, info, error, or a number: the higher, the more is logged.
  level: info
  # json or console.
  format: json

# More arguments of `sluice operator` (see its --help), such as
# --kube-api-burst=500; they win over what the chart passes.
extraArgs: []

serviceAccount:
  annotations: {}

resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 512Mi

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
