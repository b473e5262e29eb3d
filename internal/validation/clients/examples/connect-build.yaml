# refused
kind: KafkaConnect
spec:
  build:
    plugins:
      - name: jdbc
        artifacts:
          - type: maven
            group: com.example
            artifact: jdbc-connector
---
# fixed
kind: KafkaConnect
spec:
  build:
    plugins:
      - name: jdbc
        artifacts:
          - type: maven
            group: com.example
            artifact: jdbc-connector
            version: 1.0.0
