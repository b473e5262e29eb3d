# warned
kind: KafkaRebalance
metadata:
  name: move
  annotations: {sluice.dev/relieve: "85%", sluice.dev/traffic: "true"}
spec: {}
---
# fixed
kind: KafkaRebalance
metadata:
  name: move
  annotations: {sluice.dev/relieve: "85%"}
spec: {}
