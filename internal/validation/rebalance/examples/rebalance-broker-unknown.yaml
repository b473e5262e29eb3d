# existing
kind: Kafka
metadata:
  name: my-cluster
spec:
  kafka: {}
  cruiseControl: {}
---
# existing
kind: KafkaNodePool
metadata:
  name: brokers
spec:
  replicas: 4
  roles: [broker]
status:
  nodeIds: [0, 1, 2, 3]
---
# warned
kind: KafkaRebalance
metadata:
  name: move
spec:
  mode: add-brokers
  brokers: [7]
---
# fixed
kind: KafkaRebalance
metadata:
  name: move
spec:
  mode: add-brokers
  brokers: [3]
