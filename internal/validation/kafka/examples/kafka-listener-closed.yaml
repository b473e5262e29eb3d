# before
kind: Kafka
metadata:
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - {name: apps, port: 9094, type: internal, tls: false}
---
# refused
kind: Kafka
metadata:
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - {name: apps, port: 9094, type: cluster-ip, tls: false}
---
# fixed
kind: Kafka
metadata:
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - {name: apps, port: 9094, type: nodeport, tls: false}
