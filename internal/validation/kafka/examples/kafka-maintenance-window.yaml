# warned
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/auto-rebalance: "add-brokers,remove-brokers,imbalance"
spec:
  kafka: {}
  maintenanceTimeWindows: ["* 0-1 * * SUN"]
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/auto-rebalance: "add-brokers,remove-brokers,imbalance"
spec:
  kafka: {}
  maintenanceTimeWindows: ["* * 0-1 ? * SUN"]
