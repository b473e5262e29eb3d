# existing
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka: {}
status:
  clusterId: abc
---
# existing
kind: ConfigMap
metadata:
  name: my-cluster-sluice-facts
data:
  facts.json: |
    {"observedAt": "2026-01-01T00:00:00Z",
     "brokers": [
       {"id": 0, "rack": "a", "replicas": 40, "rackBoundReplicas": 40, "volumes": [{"id": 0, "replicas": 40, "bytes": 600000000000, "capacity": 2000000000000, "used": 600000000000}]},
       {"id": 1, "rack": "b", "replicas": 40, "rackBoundReplicas": 40, "volumes": [{"id": 0, "replicas": 40, "bytes": 600000000000, "capacity": 2000000000000, "used": 600000000000}]},
       {"id": 2, "rack": "c", "replicas": 20, "rackBoundReplicas": 20, "volumes": [{"id": 0, "replicas": 20, "bytes": 300000000000, "capacity": 1000000000000, "used": 300000000000}]},
       {"id": 3, "rack": "c", "replicas": 20, "rackBoundReplicas": 20, "volumes": [{"id": 0, "replicas": 20, "bytes": 300000000000, "capacity": 1000000000000, "used": 300000000000}]}],
     "highestReplicationFactor": {"topic": "orders", "replicationFactor": 3}}
---
# before
kind: KafkaNodePool
metadata:
  name: brokers
spec:
  replicas: 4
  roles: [broker]
status:
  nodeIds: [0, 1, 2, 3]
---
# warned
kind: KafkaNodePool
metadata:
  name: brokers
spec:
  replicas: 3
  roles: [broker]
---
# fixed
kind: KafkaNodePool
metadata:
  name: brokers
spec:
  replicas: 4
  roles: [broker]
