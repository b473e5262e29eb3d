{{- /*
The deletions that Sluice checks, with what happens while Sluice is down. Only pools, and the
Kafkas and topics that are annotated as protected, wait for Sluice. It never blocks other workloads.
The side effect is to record a refusal in a Lease, so that the cluster's topics are not deleted either.
*/}}
{{- define "sluice.deletionWebhooks" }}
{{- $protected := `oldObject.metadata.?annotations[?"sluice.dev/deletion-policy"].orValue("").trim().lowerAscii() == "protect"` }}
{{- /* Strimzi's Topic Operator keeps the topic only for this exact spelling. */}}
{{- $managed := `oldObject.metadata.?annotations[?"strimzi.io/managed"].orValue("") != "false"` }}
- resource: kafkanodepools
  group: kafka.strimzi.io
  sideEffects: NoneOnDryRun
  failurePolicy: Fail
- resource: kafkatopics
  group: kafka.strimzi.io
  condition:
    name: is-protected
    expression: >-
      oldObject != null && {{ $protected }} && {{ $managed }}
  failurePolicy: Fail
# Another resource may protect the same topic, or the deletion of the Kafka may just have been refused.
# A deletion that keeps the topic, or lifts its protection, gets a warning.
- name: unprotected.kafkatopics
  resource: kafkatopics
  group: kafka.strimzi.io
  condition:
    name: is-not-protected
    expression: >-
      oldObject != null && !({{ $protected }} && {{ $managed }})
  failurePolicy: Ignore
  timeoutSeconds: 3
- resource: kafkas
  group: kafka.strimzi.io
  sideEffects: NoneOnDryRun
  condition:
    name: is-protected
    expression: >-
      oldObject != null && {{ $protected }}
  failurePolicy: Fail
# Any other Kafka may have protected topics, whose disks would be deleted with it.
- name: unprotected.kafkas
  resource: kafkas
  group: kafka.strimzi.io
  sideEffects: NoneOnDryRun
  condition:
    name: is-not-protected
    expression: >-
      oldObject != null && !({{ $protected }})
  failurePolicy: Ignore
- resource: persistentvolumeclaims
  group: ""
  objectSelector:
    matchExpressions: [{key: strimzi.io/cluster, operator: Exists}]
  failurePolicy: Ignore
  timeoutSeconds: 3
# This annotation has Strimzi delete the pod, and then its PVCs.
- resource: pods
  group: ""
  operation: UPDATE
  objectSelector:
    matchLabels: {strimzi.io/component-type: kafka}
  condition:
    name: asks-for-the-deletion-of-its-pvcs
    expression: >-
      object.metadata.?annotations[?"strimzi.io/delete-pod-and-pvc"].orValue("").lowerAscii() == "true" &&
      oldObject.metadata.?annotations[?"strimzi.io/delete-pod-and-pvc"].orValue("").lowerAscii() != "true"
  failurePolicy: Ignore
  timeoutSeconds: 3
- resource: namespaces
  group: ""
  scope: Cluster
  failurePolicy: Ignore
  timeoutSeconds: 3
- resource: customresourcedefinitions
  group: apiextensions.k8s.io
  scope: Cluster
  condition:
    name: is-a-crd-of-strimzi
    expression: oldObject != null && oldObject.metadata.name.endsWith(".strimzi.io")
  failurePolicy: Ignore
  timeoutSeconds: 3
{{- end }}
