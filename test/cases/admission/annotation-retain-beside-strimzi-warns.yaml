# expect: warn
# at: metadata.annotations[sluice.dev/deletion-policy]
# with: Topic Operator deletes the topic
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: my-cluster
  namespace: kafka
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
  entityOperator:
    topicOperator: {}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: orders
  namespace: kafka
  labels:
    strimzi.io/cluster: my-cluster
  annotations:
    sluice.dev/deletion-policy: retain
spec:
  partitions: 3
