# refused
kind: KafkaConnect
spec:
  authentication:
    type: scram-sha-512
    username: connect
---
# fixed
kind: KafkaConnect
spec:
  authentication:
    type: scram-sha-512
    username: connect
    passwordSecret:
      secretName: connect
      password: password
