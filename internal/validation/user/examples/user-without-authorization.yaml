# existing
kind: Kafka
spec:
  kafka: {}
  entityOperator:
    userOperator: {}
---
# warned
kind: KafkaUser
spec:
  authorization:
    type: simple
    acls:
      - operations: [Read]
        resource:
          type: group
          name: orders
---
# fixed
kind: KafkaUser
spec:
  authentication:
    type: tls
