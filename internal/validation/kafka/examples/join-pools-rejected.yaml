# existing
kind: KafkaNodePool
metadata:
  name: nodes
spec:
  replicas: 1
  roles: [broker, controller]
  storage: {type: persistent-claim, size: 100Gi}
---
# refused
kind: Kafka
spec:
  cruiseControl: {}
---
# fixed
kind: Kafka
spec: {}
