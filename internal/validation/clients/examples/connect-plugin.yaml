# refused
kind: KafkaConnect
spec:
  plugins:
    - name: jdbc_sink
      artifacts:
        - type: image
          reference: registry.example.com/jdbc-sink:1.0
---
# fixed
kind: KafkaConnect
spec:
  plugins:
    - name: jdbc-sink
      artifacts:
        - type: image
          reference: registry.example.com/jdbc-sink:1.0
