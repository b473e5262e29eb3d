# Requires tiered storage for the topics in the namespace team-a that set a retention of three days or more.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tiered-storage
spec:
  # An expression fails for a value such as "7d". With Fail, that is a refusal with the reason Invalid, so leave it to Sluice.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: [kafka.strimzi.io], apiVersions: [v1], resources: [kafkatopics], operations: [CREATE, UPDATE]}
  matchConditions:
    # Operators must be able to add and remove their finalizers.
    - name: spec-changes
      expression: oldObject == null || object.?spec != oldObject.?spec
  variables:
    - name: config
      expression: dyn(object).?spec.?config.orValue({})
    - name: retention
      expression: int(string(variables.config[?"retention.ms"].orValue(dyn(0))).trim())
  validations:
    - expression: >-
        variables.retention >= 0 && variables.retention < 259200000 ||
        string(variables.config[?"remote.storage.enable"].orValue(dyn(false))) == "true"
      message: a retention of three days or more needs remote.storage.enable
      # A forced apply answers the default reason, Invalid, by deleting the resource, and with it the topic.
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tiered-storage
spec:
  policyName: tiered-storage
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: team-a}
