# refused
kind: KafkaUser
spec:
  authentication:
    type: scram-sha-512
    password:
      valueFrom:
        secretKeyRef:
          name: passwords
---
# fixed
kind: KafkaUser
spec:
  authentication:
    type: scram-sha-512
    password:
      valueFrom:
        secretKeyRef:
          name: passwords
          key: orders
