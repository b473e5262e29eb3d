# existing
kind: Kafka
metadata:
  name: my-cluster
  namespace: kafka
  annotations:
    strimzi.io/skip-broker-scaledown-check: "true"
spec:
  kafka: {}
---
# existing
kind: KafkaTopic
metadata:
  name: orders
  namespace: kafka
  annotations:
    sluice.dev/deletion-policy: protect
---
# refused deletion
kind: KafkaNodePool
metadata:
  name: brokers
  namespace: kafka
spec:
  replicas: 3
  roles: [broker]
  storage: {type: persistent-claim, size: 100Gi, deleteClaim: true}
status:
  nodeIds: [0, 1, 2]
---
# fixed
kind: KafkaNodePool
metadata:
  name: brokers
  namespace: kafka
spec:
  replicas: 3
  roles: [broker]
  storage: {type: persistent-claim, size: 100Gi, deleteClaim: false}
status:
  nodeIds: [0, 1, 2]
