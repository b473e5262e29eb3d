# expect: allow
# because: the update did not introduce the fault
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
    version: 4.4.0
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
    config:
      num.io.threads: 16
    listeners:
      - name: plain
        port: 9092
        type: internal
        tls: false
