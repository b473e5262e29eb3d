# existing
kind: Kafka
metadata:
  name: my-cluster
  namespace: kafka
  annotations:
    sluice.dev/deletion-policy: protect
spec:
  kafka: {}
---
# existing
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
---
# existing
kind: PersistentVolumeClaim
metadata:
  name: data-my-cluster-brokers-0
  namespace: kafka
---
# refused deletion
kind: Pod
metadata:
  name: my-cluster-brokers-0
  namespace: kafka
  annotations:
    strimzi.io/delete-pod-and-pvc: "true"
---
# fixed
kind: PersistentVolumeClaim
metadata:
  name: data-my-cluster-brokers-0
  namespace: kafka
  annotations:
    sluice.dev/deletion-policy: delete
