# before
kind: KafkaTopic
spec:
  config:
    remote.storage.enable: true
---
# warned
kind: KafkaTopic
spec:
  config:
    remote.storage.enable: false
    remote.log.delete.on.disable: true
---
# fixed
kind: KafkaTopic
spec:
  config:
    remote.storage.enable: true
    remote.log.copy.disable: true
