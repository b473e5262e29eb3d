# refused
kind: KafkaNodePool
spec:
  replicas: 3
  roles: [broker]
  storage: {type: persistent-claim, size: 100Gi}
  jvmOptions:
    -Xmx: 2Gi
---
# fixed
kind: KafkaNodePool
spec:
  replicas: 3
  roles: [broker]
  storage: {type: persistent-claim, size: 100Gi}
  jvmOptions:
    -Xmx: 2g
