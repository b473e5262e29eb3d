# warned
kind: Kafka
spec:
  kafka:
    listeners:
      - name: outside
        port: 9094
        type: loadbalancer
        tls: true
        configuration:
          advertisedHostTemplate: kafka.example.com
---
# fixed
kind: Kafka
spec:
  kafka:
    listeners:
      - name: outside
        port: 9094
        type: loadbalancer
        tls: true
        configuration:
          advertisedHostTemplate: kafka-{nodeId}.example.com
