# existing
kind: KafkaNodePool
metadata:
  name: nodes
  labels: {strimzi.io/cluster: my-cluster}
spec:
  replicas: 3
  roles: [controller, broker]
  storage: {type: persistent-claim, size: 100Gi}
status:
  nodeIds: [0, 1, 2]
---
# warned
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/demote: "0-2"
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/demote: "2"
spec:
  kafka: {}
