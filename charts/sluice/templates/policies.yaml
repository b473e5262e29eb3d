{{- /*
The policies are part of the pod template instead of a ConfigMap. Pods of the previous revision
therefore keep their own policies, even if they restart while a faulty upgrade is stuck.
*/}}
{{- define "sluice.policiesAnnotation" -}}
sluice.dev/policies: {{ dict "policies" .Values.policies | toYaml | toJson }}
{{- end }}

{{- define "sluice.policiesVolume" -}}
- name: policies
  downwardAPI:
    items:
      - path: policies.yaml
        fieldRef:
          fieldPath: metadata.annotations['sluice.dev/policies']
{{- end }}

{{- define "sluice.policiesMount" -}}
- name: policies
  mountPath: /etc/sluice/policies
  readOnly: true
{{- end }}

{{- /* The operator does not start with a faulty policy, so this Job stops Helm before it changes anything. */}}
{{- if .Values.policies }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-policies
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "sluice.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  activeDeadlineSeconds: 600
  template:
    metadata:
      labels:
        app.kubernetes.io/name: sluice-policies
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        {{- with .Values.uninstall.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- include "sluice.policiesAnnotation" . | nindent 8 }}
        {{- with .Values.uninstall.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range $field := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
      {{- with get $.Values $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- /* An anti-affinity to the running operator could leave no node. */}}
      affinity: {{ pick (.Values.affinity | default dict) "nodeAffinity" | toJson }}
      containers:
        - name: check-policies
          image: {{ include "sluice.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [validate, --policies=/etc/sluice/policies/policies.yaml]
          securityContext: {{ toJson .Values.securityContext }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- include "sluice.policiesMount" . | nindent 12 }}
      volumes:
        {{- include "sluice.policiesVolume" . | nindent 8 }}
{{- end }}
