# refused
kind: KafkaConnect
spec:
  version: "4.1"
---
# fixed
kind: KafkaConnect
spec:
  version: 4.1.0
