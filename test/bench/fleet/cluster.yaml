# The resources of one cluster, as they are after Strimzi has reconciled it. This is a Go template.
apiVersion: v1
kind: Namespace
metadata: {name: {{.Namespace}}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: controllers, namespace: {{.Namespace}}, labels: {strimzi.io/cluster: kafka}}
spec:
  replicas: 3
  roles: [controller]
  storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 10Gi}]}
status: {observedGeneration: 1, clusterId: {{.ID}}, replicas: 3, roles: [controller], nodeIds: [100, 101, 102]}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: brokers, namespace: {{.Namespace}}, labels: {strimzi.io/cluster: kafka}}
spec:
  replicas: 4
  roles: [broker]
  storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 100Gi}]}
status: {observedGeneration: 1, clusterId: {{.ID}}, replicas: 4, roles: [broker], nodeIds: [0, 1, 2, 3]}
---
apiVersion: core.strimzi.io/v1
kind: StrimziPodSet
metadata:
  name: kafka-brokers
  namespace: {{.Namespace}}
  labels: {strimzi.io/cluster: kafka, strimzi.io/kind: Kafka, strimzi.io/component-type: kafka, strimzi.io/pool-name: brokers}
{{- range $broker, $ip := .IPs}}
---
apiVersion: v1
kind: Pod
metadata:
  name: kafka-brokers-{{$broker}}
  namespace: {{$.Namespace}}
  labels:
    strimzi.io/cluster: kafka
    strimzi.io/kind: Kafka
    strimzi.io/component-type: kafka
    strimzi.io/pool-name: brokers
    strimzi.io/broker-role: "true"
    strimzi.io/controller-role: "false"
spec:
  nodeName: node-{{$broker}}
  containers: [{name: kafka, image: kafka}]
status: {phase: Running, podIP: {{$ip}}, conditions: [{type: Ready, status: "True"}]}
{{- end}}
---
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: kafka
  namespace: {{.Namespace}}
  annotations: {sluice.dev/rebalance: "true", sluice.dev/topics: "true"}
spec:
  kafka:
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
    config: {auto.create.topics.enable: false, min.insync.replicas: 2}
status:
  observedGeneration: 1
  clusterId: {{.ID}}
  kafkaVersion: 4.3.0
  conditions: [{type: Ready, status: "True"}]
  listeners: [{name: plain, bootstrapServers: "kafka-kafka-bootstrap.{{.Namespace}}.svc:9092"}]
