# existing
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/topics: "true"
    sluice.dev/rebalance-engine: cruise-control
spec:
  kafka: {}
---
# before
kind: KafkaTopic
spec:
  replicas: 2
status:
  topicName: orders
---
# warned
kind: KafkaTopic
spec:
  replicas: 3
---
# fixed
kind: KafkaTopic
spec:
  replicas: 2
