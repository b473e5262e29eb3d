# refused
kind: KafkaConnect
metadata:
  name: orders.eu
---
# fixed
kind: KafkaConnect
metadata:
  name: orders-eu
