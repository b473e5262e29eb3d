# expect: warn
# at: spec.kafka.image
# because: the nodes start, but with the old Kafka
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
    metadataVersion: 4.3-IV0
    listeners:
      - name: plain
        port: 9092
        type: internal
        tls: false
