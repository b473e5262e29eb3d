--- # nothing but what is needed

apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: styles, namespace: styles}
spec:
  kafka:
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: all, namespace: styles, labels: {strimzi.io/cluster: styles}}
spec: {replicas: 3, roles: [broker, controller], storage: {type: ephemeral}}
---
