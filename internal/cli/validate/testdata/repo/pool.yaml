apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: brokers
  namespace: shop
  labels:
    strimzi.io/cluster: my-cluster
spec:
  replicas: 3
  roles: [broker, controller]
  storage:
    type: persistent-claim
    size: 1Gi
