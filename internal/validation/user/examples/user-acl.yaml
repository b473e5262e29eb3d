# refused
kind: KafkaUser
spec:
  authorization:
    type: simple
    acls:
      - operations: [Read]
        resource:
          type: group
---
# fixed
kind: KafkaUser
spec:
  authorization:
    type: simple
    acls:
      - operations: [Read]
        resource:
          type: group
          name: "*"
