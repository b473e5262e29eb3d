# A controller has no rack, and no listener for clients.
kafka:
  apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata: {name: my-cluster, namespace: team-a, uid: 11111111-1111-1111-1111-111111111111}
  spec:
    kafka:
      rack: {topologyKey: topology.kubernetes.io/zone}
      jvmOptions: {-Xmx: 512m}
      listeners:
        - {name: plain, port: 9092, type: internal}
pool:
  apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: controllers, namespace: team-a, labels: {strimzi.io/cluster: my-cluster}}
  spec:
    replicas: 3
    roles: [controller]
    storage: {type: ephemeral, sizeLimit: 5Gi}
