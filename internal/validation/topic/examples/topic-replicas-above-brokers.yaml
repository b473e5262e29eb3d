# existing
kind: Kafka
---
# existing
kind: KafkaNodePool
metadata:
  name: nodes
spec:
  replicas: 1
  roles: [broker, controller]
  storage: {type: persistent-claim, size: 100Gi}
---
# warned
kind: KafkaTopic
spec:
  replicas: 3
---
# fixed
kind: KafkaTopic
spec:
  replicas: 1
