{{- /*
Refuses values that cannot work together. Helm renders files in folders first, so these
messages come before the errors that such values would cause in other templates.
*/}}

{{- /* --reuse-values replaces the defaults of this chart with those of the installed one. */}}
{{- range list "health" "networkPolicy" "podDisruptionBudget" "rbac" "uninstall" }}
  {{- if not (hasKey $.Values .) }}
    {{- fail (printf "%s: the value is missing, as after --reuse-values from an older chart: upgrade with --reset-then-reuse-values, which keeps your values and adds the new defaults" .) }}
  {{- end }}
{{- end }}

{{- $problems := list }}

{{- if and .Values.debug.enabled .Values.metrics.enabled (not .Values.metrics.secure) }}
  {{- $fix := ternary "also set metrics.secure to true" "with watchNamespaces, set it to false" (empty .Values.watchNamespaces) }}
  {{- $problems = append $problems (print "debug.enabled: profiles contain the memory of the operator, and everybody who can reach the metrics port could read them: " $fix) }}
{{- end }}

{{- if and .Values.policies (not .Values.webhook.enabled) }}
  {{- $problems = append $problems "policies: only the webhooks enforce them: set webhook.enabled to true, or remove the policies" }}
{{- end }}

{{- $ports := dict (toString .Values.health.port) "health" }}
{{- range $name := list "webhook" "metrics" }}
  {{- $server := get $.Values $name }}
  {{- if $server.enabled }}
    {{- with get $ports (toString $server.port) }}
      {{- $problems = append $problems (printf "%s.port: %v is also %s.port: use different ports" $name $server.port .) }}
    {{- end }}
    {{- $_ := set $ports (toString $server.port) $name }}
  {{- end }}
{{- end }}

{{- if and .Values.hostNetwork (include "sluice.hasNetworkPolicy" .) }}
  {{- $problems = append $problems "networkPolicy.enabled: a NetworkPolicy does not protect pods with hostNetwork: set one of them to false" }}
{{- end }}

{{- if and .Values.webhook.enabled .Values.webhook.podNamespaceSelector (has "volumes" .Values.controllers) }}
  {{- $problems = append $problems "webhook.podNamespaceSelector: the controller volumes would restart pods in other namespaces, too, which could not be created again: remove it from controllers" }}
{{- end }}

{{- with .Values.certManager.privateKey }}
  {{- if and .size (ne (eq .algorithm "RSA") (ge (int .size) 2048)) }}
    {{- $problems = append $problems (printf "certManager.privateKey.size: %v is no size of %s: use 256, 384 or 521 for ECDSA, and 2048 or more for RSA" .size .algorithm) }}
  {{- end }}
{{- end }}

{{- if and .Values.clusters.namespaces (not (has "cluster" .Values.controllers)) }}
  {{- $problems = append $problems "clusters.namespaces: no clusters are run without the controller cluster: add it to controllers" }}
{{- end }}

{{- with $watched := .Values.watchNamespaces }}
  {{- if $.Values.webhook.enabled }}
    {{- $problems = append $problems "webhook.enabled: webhooks are cluster-wide, so they do not work with watchNamespaces: set it to false" }}
  {{- end }}
  {{- if $.Values.crds.install }}
    {{- $problems = append $problems "crds.install: CRDs are cluster-wide, so the operator cannot create them with watchNamespaces: set it to false, and have an administrator apply the output of `sluice crds`" }}
  {{- end }}
  {{- if and $.Values.metrics.enabled $.Values.metrics.secure }}
    {{- $problems = append $problems "metrics.secure: checking tokens needs a ClusterRole, so it does not work with watchNamespaces: set it to false; a NetworkPolicy then protects the metrics" }}
  {{- end }}
  {{- if not (without $.Values.controllers "volumes") }}
    {{- $problems = append $problems "controllers: the operator would do nothing, because admission and volumes do not work with watchNamespaces: add topic, cluster or rebalance" }}
  {{- end }}
  {{- range $cluster := $.Values.externalClusters }}
    {{- range .namespaces }}
      {{- if not (has . $watched) }}
        {{- $problems = append $problems (printf "externalClusters: %s has topics in namespace %s, which is not watched: add it to watchNamespaces" $cluster.name .) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- range $.Values.clusters.namespaces }}
    {{- if not (has . $watched) }}
      {{- $problems = append $problems (printf "clusters.namespaces: %s is not watched: add it to watchNamespaces" .) }}
    {{- end }}
  {{- end }}
  {{- range $.Values.topics.credentials.secrets }}
    {{- if not (has .namespace $watched) }}
      {{- $problems = append $problems (printf "topics.credentials.secrets: %s is in namespace %s, which is not watched: add it to watchNamespaces" .name .namespace) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- with $problems }}{{ fail (print "\n" (join "\n" .)) }}{{ end }}
