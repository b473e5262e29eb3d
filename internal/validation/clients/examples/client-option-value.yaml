# refused
kind: KafkaConnect
spec:
  config:
    config.providers: [env, file]
---
# fixed
kind: KafkaConnect
spec:
  config:
    config.providers: env,file
