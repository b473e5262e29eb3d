# before
kind: Kafka
metadata:
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - {name: outside, port: 9094, type: loadbalancer, tls: false, configuration: {class: example.com/old}}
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
      - {name: outside, port: 9094, type: loadbalancer, tls: false, configuration: {class: example.com/new}}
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
      - {name: outside, port: 9094, type: loadbalancer, tls: false, configuration: {class: example.com/old}}
      - {name: outside2, port: 9095, type: loadbalancer, tls: false, configuration: {class: example.com/new}}
