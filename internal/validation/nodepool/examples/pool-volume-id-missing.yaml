# refused
kind: KafkaNodePool
spec:
  replicas: 3
  roles: [broker]
  storage:
    type: jbod
    volumes:
      - {id: 0, type: persistent-claim, size: 100Gi}
      - {type: persistent-claim, size: 100Gi}
---
# fixed
kind: KafkaNodePool
spec:
  replicas: 3
  roles: [broker]
  storage:
    type: jbod
    volumes:
      - {id: 0, type: persistent-claim, size: 100Gi}
      - {id: 1, type: persistent-claim, size: 100Gi}
