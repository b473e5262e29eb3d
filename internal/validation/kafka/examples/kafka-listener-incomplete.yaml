# refused
kind: Kafka
spec:
  kafka:
    listeners:
      - name: external
        port: 9094
        type: ingress
        tls: true
        configuration:
          bootstrap: {host: kafka.example.com}
---
# fixed
kind: Kafka
spec:
  kafka:
    listeners:
      - name: external
        port: 9094
        type: ingress
        tls: true
        configuration:
          bootstrap: {host: kafka.example.com}
          hostTemplate: broker-{nodeId}.example.com
