# policies
policies:
  - name: production
    config:
      retention.ms: {max: 30d}
---
# refused
kind: KafkaTopic
spec:
  config:
    retention.ms: -1
---
# fixed
kind: KafkaTopic
spec:
  config:
    retention.ms: 2592000000
