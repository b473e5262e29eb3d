# refused
kind: Kafka
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - name: outside
        port: 9094
        type: nodeport
        tls: false
        configuration:
          bootstrap: {nodePort: 32000}
          brokers: [{broker: 0, nodePort: 32000}]
---
# fixed
kind: Kafka
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - name: outside
        port: 9094
        type: nodeport
        tls: false
        configuration:
          bootstrap: {nodePort: 32100}
          brokers: [{broker: 0, nodePort: 32000}]
