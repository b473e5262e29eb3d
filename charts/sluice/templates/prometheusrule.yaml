{{- $values := .Values.metrics.prometheusRule }}
{{- if and .Values.metrics.enabled $values.enabled }}
{{- $job := printf "%s/%s" .Release.Namespace .Release.Name }}
{{- $group := first (.Files.Get "files/alerts.yaml" | replace "sluice/sluice" $job | fromYaml).groups }}
{{- $rules := list }}
{{- $unknown := $values.disabled }}
{{- range $group.rules }}
  {{- $unknown = without $unknown .alert }}
  {{- if not (has .alert $values.disabled) }}
    {{- $rules = append $rules (set . "labels" (merge (dict) $values.alertLabels .labels)) }}
  {{- end }}
{{- end }}
{{- with $unknown }}
  {{- fail (printf "metrics.prometheusRule.disabled: there is no alert %s: docs/reference/monitoring.md lists the names" (join ", " .)) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "sluice.labels" . | fromYaml | merge (dict) $values.labels | toYaml | nindent 4 }}
spec:
  groups:
    - name: {{ $group.name }}
      rules:
        {{- toYaml $rules | nindent 8 }}
{{- end }}
