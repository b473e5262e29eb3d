# warned
kind: KafkaConnect
spec:
  config:
    security.protocol: SSL
---
# fixed
kind: KafkaConnect
spec:
  tls:
    trustedCertificates: []
