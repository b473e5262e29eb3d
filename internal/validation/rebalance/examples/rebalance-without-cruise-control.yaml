# existing
kind: Kafka
metadata:
  name: my-cluster
spec:
  kafka: {}
---
# warned
kind: KafkaRebalance
metadata:
  name: full
spec: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/rebalance: "true"
    sluice.dev/rebalance-request: full
spec:
  kafka: {}
