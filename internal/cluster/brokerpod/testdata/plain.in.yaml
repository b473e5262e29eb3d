# A node of both roles with as little said of it as may be.
kafka:
  apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata: {name: my-cluster, namespace: team-a, uid: 11111111-1111-1111-1111-111111111111}
  spec:
    kafka:
      listeners:
        - {name: plain, port: 9092, type: internal}
pool:
  apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: dual, namespace: team-a, labels: {strimzi.io/cluster: my-cluster}}
  spec:
    replicas: 3
    roles: [broker, controller]
    storage: {type: persistent-claim, size: 100Gi}
