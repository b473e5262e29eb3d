# warned
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/cluster-issuer-ca: company-ca
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/cluster-issuer: ClusterIssuer/company
    sluice.dev/cluster-issuer-ca: company-ca
spec:
  kafka: {}
