# refused
kind: KafkaNodePool
spec:
  replicas: 3
  roles: [broker]
---
# fixed
kind: KafkaNodePool
spec:
  replicas: 3
  roles: [broker]
  storage:
    type: persistent-claim
    size: 100Gi
