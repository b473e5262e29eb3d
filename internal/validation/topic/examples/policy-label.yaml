# policies
policies:
  - name: production
    labels:
      tier: {oneOf: [gold, basic]}
---
# refused
kind: KafkaTopic
metadata:
  labels: {strimzi.io/cluster: my-cluster, tier: silver}
---
# fixed
kind: KafkaTopic
metadata:
  labels: {strimzi.io/cluster: my-cluster, tier: basic}
