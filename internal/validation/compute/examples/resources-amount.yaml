# refused
kind: KafkaNodePool
spec:
  replicas: 3
  roles: [broker]
  storage: {type: persistent-claim, size: 100Gi}
  resources:
    requests: {memory: 8Gi}
    limits: {memory: 4Gi}
---
# fixed
kind: KafkaNodePool
spec:
  replicas: 3
  roles: [broker]
  storage: {type: persistent-claim, size: 100Gi}
  resources:
    requests: {memory: 8Gi}
    limits: {memory: 8Gi}
