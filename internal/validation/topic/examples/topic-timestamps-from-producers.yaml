# before
kind: KafkaTopic
spec:
  config:
    message.timestamp.type: LogAppendTime
---
# warned
kind: KafkaTopic
spec:
  config:
    message.timestamp.type: CreateTime
---
# fixed
kind: KafkaTopic
spec:
  config:
    message.timestamp.type: LogAppendTime
