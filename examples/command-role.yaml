# What a user needs to run sluice check, top, rebalance, export and validate with the name of a Kafka.
# A port-forward bypasses NetworkPolicies, so grant this Role only to people who may administer the cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sluice-command
  namespace: kafka
rules:
  # The verb list is only for shell completion, suggestions and sluice validate.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
  # The credentials, if the listener needs any, and the CA, for when Strimzi has removed it from the Kafka's status.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [sluice, my-cluster-cluster-ca-cert]
    verbs: [get]
  # sluice rebalance reads which brokers are leaving, and whether an operator is moving replicas.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkanodepools, kafkarebalances]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [my-cluster-sluice-facts, my-cluster-sluice-rebalance]
    verbs: [get]
  # sluice validate compares the manifests with the stored resources. Without these, it notes which rules it skips.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkatopics, kafkaconnects, kafkamirrormaker2s]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list]
