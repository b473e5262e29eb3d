# warned
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/topics: "true"
    sluice.dev/cruise-control-credentials: cruise-control-login
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/topics: "true"
    sluice.dev/cruise-control-url: https://cruise-control:9090
    sluice.dev/cruise-control-credentials: cruise-control-login
spec:
  kafka: {}
