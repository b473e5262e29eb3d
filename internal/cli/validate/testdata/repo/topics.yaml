# Topics of the shop.
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: orders
  namespace: shop
  labels:
    strimzi.io/cluster: my-cluster
spec:
  partitions: 12
  replicas: 2
  config:
    # more than there are replicas
    min.insync.replicas: 3
---
# Source: chart/templates/topic.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: orders-again
  namespace: shop
  labels:
    strimzi.io/cluster: my-cluster
spec:
  topicName: orders
  config:
    retention.ms: null
    "cleanup.policy": {delete: true}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
