# refused
kind: Kafka
spec:
  kafka:
    listeners:
      - name: external
        port: 9094
        type: cluster-ip
        tls: true
        configuration:
          bootstrap: {nodePort: 31094}
---
# fixed
kind: Kafka
spec:
  kafka:
    listeners:
      - name: external
        port: 9094
        type: nodeport
        tls: true
        configuration:
          bootstrap: {nodePort: 31094}
