# before
kind: KafkaTopic
spec:
  config:
    retention.bytes: 1073741824
---
# warned
kind: KafkaTopic
spec:
  config:
    retention.bytes: 2097152
---
# fixed
kind: KafkaTopic
spec:
  config:
    retention.bytes: 2147483648
