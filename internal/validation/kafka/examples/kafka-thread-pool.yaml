# before
kind: Kafka
metadata:
  name: my-cluster
spec:
  kafka:
    config:
      num.replica.fetchers: 2
---
# warned
kind: Kafka
metadata:
  name: my-cluster
spec:
  kafka:
    config:
      num.replica.fetchers: 8
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
spec:
  kafka:
    config:
      num.replica.fetchers: 4
