# warned
kind: KafkaConnect
spec:
  template:
    connectContainer:
      env:
        - name: KAFKA_HEAP_OPTS
          value: -Xmx2g
---
# fixed
kind: KafkaConnect
spec:
  jvmOptions:
    -Xmx: 2g
