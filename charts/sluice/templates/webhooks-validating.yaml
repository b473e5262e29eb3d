{{- /*
Validates the resources of kafka.strimzi.io before they are stored. Requests that cannot
break anything do not wait for Sluice: status and other subresources, objects that are
being deleted, and updates that change neither spec, labels nor annotations, such as
removing a finalizer. Every condition works if the object is null or has no labels,
because the API server refuses a request if a condition fails to evaluate.
*/}}
{{- if .Values.webhook.enabled }}
{{- /* Sluice only checks these kinds, and nothing that it does depends on that. They never need it to be running. */}}
{{- $optional := list "kafkausers" "kafkaconnectors" "kafkabridges" }}
{{- /* The value is missing after --reuse-values from a chart before 0.4.0. */}}
{{- $failurePolicy := .Values.webhook.failurePolicy | default "Fail" }}
{{- /* This label disables admission in an emergency. */}}
{{- $enabled := dict "key" "sluice.dev/admission" "operator" "NotIn" "values" (list "disabled") }}
{{- $namespaces := deepCopy (.Values.webhook.namespaceSelector | default dict) }}
{{- $_ := set $namespaces "matchExpressions" (prepend ($namespaces.matchExpressions | default list) $enabled) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: {{ .Release.Name | quote }}
  labels:
    {{- include "sluice.labels" . | nindent 4 }}
  {{- with .Values.webhook.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
webhooks:
  {{- range $resource := concat (list "kafkas" "kafkanodepools" "kafkatopics" "kafkarebalances" "kafkaconnects" "kafkamirrormaker2s") $optional }}
  - name: {{ $resource }}.sluice.dev
    admissionReviewVersions: [v1]
    clientConfig:
      {{- include "sluice.webhookClientConfig" (dict "root" $ "path" (printf "/validate-%s" $resource)) | nindent 6 }}
    rules:
      - apiGroups: [kafka.strimzi.io]
        apiVersions: [v1]
        resources: [{{ $resource }}]
        operations: [CREATE, UPDATE]
        scope: Namespaced
    namespaceSelector: {{ toJson $namespaces }}
    matchConditions:
      - name: is-not-being-deleted
        expression: object == null || !has(object.metadata.deletionTimestamp)
      - name: changes-what-is-judged
        expression: >-
          object == null || oldObject == null || object.exists(field, !(field in oldObject)) ||
          object.?spec != oldObject.?spec ||
          object.metadata.?labels != oldObject.metadata.?labels ||
          object.metadata.?annotations != oldObject.metadata.?annotations
      {{- if eq $resource "kafkarebalances" }}
      # Strimzi's scaling must not wait for Sluice. Anyone can set its finalizer, so a permission identifies Strimzi. Sluice's own rebalances have an owner.
      - name: is-not-an-automatic-rebalance-of-strimzi
        expression: >-
          object == null || !("strimzi.io/auto-rebalancing" in object.metadata.?finalizers.orValue([])) || has(object.metadata.ownerReferences) ||
          !request.userInfo.username.startsWith("system:serviceaccount:") || !authorizer.group("kafka.strimzi.io").resource("kafkas").subresource("status").namespace(request.namespace).check("update").allowed()
      {{- end }}
    failurePolicy: {{ has $resource $optional | ternary "Ignore" $failurePolicy }}
    matchPolicy: Equivalent
    sideEffects: None
    timeoutSeconds: {{ has $resource $optional | ternary 2 5 }}
  {{- end }}
  # Deletions by the garbage collector and the namespace controller must not wait for Sluice, or
  # the owner or namespace would never go away.
  {{- range include "sluice.deletionWebhooks" . | fromYamlArray }}
  - name: deletions.{{ .name | default .resource }}.sluice.dev
    admissionReviewVersions: [v1]
    clientConfig:
      {{- include "sluice.webhookClientConfig" (dict "root" $ "path" (printf "/validate-%s" .resource)) | nindent 6 }}
    rules:
      - apiGroups: [{{ .group | quote }}]
        apiVersions: [v1]
        resources: [{{ .resource }}]
        operations: [{{ .operation | default "DELETE" }}]
        scope: {{ .scope | default "Namespaced" }}
    namespaceSelector: {{ toJson $namespaces }}
    {{- with .objectSelector }}
    objectSelector: {{ toJson . }}
    {{- end }}
    matchConditions:
      - name: is-asked-for-by-someone
        expression: >-
          !(request.userInfo.username in [
          "system:serviceaccount:kube-system:namespace-controller",
          "system:serviceaccount:kube-system:generic-garbage-collector",
          "system:kube-controller-manager"])
      - name: is-not-being-deleted
        expression: oldObject == null || !has(oldObject.metadata.deletionTimestamp)
      {{- with .condition }}
      - {{ toJson . }}
      {{- end }}
    failurePolicy: {{ .failurePolicy }}
    matchPolicy: Equivalent
    sideEffects: {{ .sideEffects | default "None" }}
    timeoutSeconds: {{ .timeoutSeconds | default 5 }}
  {{- end }}
  # `kubectl scale` and autoscalers send a Scale, which does not have the labels of the pool.
  - name: scale.kafkanodepools.sluice.dev
    admissionReviewVersions: [v1]
    clientConfig:
      {{- include "sluice.webhookClientConfig" (dict "root" $ "path" "/validate-kafkanodepools-scale") | nindent 6 }}
    rules:
      - apiGroups: [kafka.strimzi.io]
        apiVersions: [v1]
        resources: [kafkanodepools/scale]
        operations: [UPDATE]
        scope: Namespaced
    namespaceSelector: {{ toJson $namespaces }}
    matchConditions:
      - name: changes-what-is-judged
        expression: >-
          object == null || oldObject == null ||
          object.?spec.?replicas != oldObject.?spec.?replicas
    failurePolicy: {{ $failurePolicy }}
    matchPolicy: Equivalent
    sideEffects: None
    timeoutSeconds: 5
{{- end }}
