# expect: allow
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
    image: example.com:5000/kafka:1.2.3
    listeners:
      - name: plain
        port: 9092
        type: internal
        tls: false
