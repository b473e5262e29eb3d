# refused
kind: Kafka
metadata:
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    version: 4.4.0
    image: apache/kafka:4.3.2
---
# fixed
kind: Kafka
metadata:
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    version: 4.4.0
    image: apache/kafka:4.4.0
