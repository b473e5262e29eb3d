# refused
kind: Kafka
spec:
  kafka:
    logging:
      type: external
      valueFrom:
        configMapKeyRef: {name: logging}
---
# fixed
kind: Kafka
spec:
  kafka:
    logging:
      type: external
      valueFrom:
        configMapKeyRef: {name: logging, key: log4j2.properties}
