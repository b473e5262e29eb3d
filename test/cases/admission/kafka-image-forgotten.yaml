# expect: refuse
# at: spec.kafka.image
# with: 4.4-IV2
# before
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: my-cluster
  namespace: kafka
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    version: 4.3.2
    image: apache/kafka:4.3.2
    listeners:
      - name: plain
        port: 9092
        type: internal
        tls: false
---
# after
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: my-cluster
  namespace: kafka
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    version: 4.4.0
    image: apache/kafka:4.3.2
    listeners:
      - name: plain
        port: 9092
        type: internal
        tls: false
