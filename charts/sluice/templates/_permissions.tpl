{{- /*
What the operator may do in the namespaces that it watches: the rules of its ClusterRole, or
with watchNamespaces those of a Role in each of them. A rule that Kubernetes' role admin does
not have also belongs in installer-role.yaml.
*/}}
{{- define "sluice.rules" }}
  {{- $clusterWide := not .Values.watchNamespaces }}
  {{- $webhook := .Values.webhook.enabled }}
  {{- $topic := has "topic" .Values.controllers }}
  {{- $limited := and (has "cluster" .Values.controllers) (not (empty .Values.clusters.namespaces)) }}
  {{- $cluster := and (has "cluster" .Values.controllers) (not $limited) }}
  {{- $rebalance := has "rebalance" .Values.controllers }}
  {{- $volumes := and $webhook (has "volumes" .Values.controllers) }}
  {{- if .Values.crds.install }}
  # When the operator starts, it creates missing CRDs and updates its own. RBAC cannot
  # restrict create to a name.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [create]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      {{- range list "kafkas" "kafkanodepools" "kafkatopics" "kafkarebalances" "kafkaconnects" "kafkamirrormaker2s" }}
      - {{ . }}.kafka.strimzi.io
      {{- end }}
    verbs: [get, update]
  {{- end }}
  {{- if or $webhook $topic $cluster $limited }}
  # Admission compares resources with each other. The topic controller manages topics, and
  # the cluster controller watches them because they place replicas on brokers.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkatopics]
    verbs: [list, watch{{ if $topic }}, get, patch{{ end }}]
  {{- end }}
  {{- if $topic }}
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkatopics/status]
    verbs: [patch]
  {{- if $clusterWide }}
  # The annotation sluice.dev/on-unreachable of a namespace.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  {{- end }}
  {{- if not $cluster }}
  # Clusters whose topics Sluice manages, unless Strimzi does.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas]
    verbs: [get, list, watch]
  - apiGroups: [core.strimzi.io]
    resources: [strimzipodsets]
    verbs: [list]
  # The addresses of the brokers: Sluice connects to no others.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  {{- end }}
  {{- end }}
  {{- if or $topic $rebalance }}
  # The Service in the annotation sluice.dev/cruise-control-url of a Kafka.
  - apiGroups: [""]
    resources: [services]
    verbs: [get]
  {{- end }}
  {{- if and (or $topic $rebalance) .Values.topics.credentials.anySecret }}
  # Credentials for a Kafka, in any namespace.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
  {{- end }}
  {{- if and $topic (not (or $webhook $cluster)) }}
  # The ConfigMap in which the cluster controller publishes the brokers to be removed: read
  # when a replication factor is changed, and when Kafka refuses one.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  {{- end }}
  {{- if and $topic (not (or $webhook $cluster $limited $rebalance)) }}
  # The brokers that Strimzi is removing get no replicas when a replication factor is raised.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkanodepools]
    verbs: [list]
  {{- end }}
  {{- if or $topic $cluster $limited $rebalance $volumes }}
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  {{- end }}
  {{- if $limited }}
  # What the cluster controller needs beyond the Roles in clusters.namespaces: it shares the cache
  # of these kinds with admission and the other controllers.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas, kafkanodepools, kafkarebalances]
    verbs: [list, watch]
  {{- if $clusterWide }}
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  {{- end }}
  {{- end }}
  {{- if $cluster }}
  # Clusters that Sluice runs. Pools are patched only for their finalizer.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas]
    verbs: [get, list, watch]
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkanodepools]
    verbs: [list, watch, patch]
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas/status, kafkanodepools/status]
    verbs: [patch]
  # Rebalances that move the replicas when a cluster is scaled.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkarebalances]
    verbs: [list, watch, create, patch, delete]
  # The objects of a cluster. Pods are patched with an annotation that lets them format their
  # disk.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch, create, patch, delete]
  # Pods are evicted, so restarts respect disruption budgets.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list, watch, create, patch, delete]
  # With the admission plugin OwnerReferencesPermissionEnforcement, as on OpenShift, giving a
  # restored object its owner needs delete.
  - apiGroups: [""]
    resources: [services]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list, watch, create, patch, delete]
  # The last specification of each node, to recreate its pod.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list, watch, create, delete]
  {{- if $clusterWide }}
  # The Kubernetes node of a broker has its rack, and its address for node ports.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  {{- end }}
  # If a cluster has a StrimziPodSet, Strimzi runs it.
  - apiGroups: [core.strimzi.io]
    resources: [strimzipodsets]
    verbs: [list]
  {{- if .Values.clusters.certificates }}
  # The CAs of each cluster, and the certificates of its nodes and of the operator.
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [list, create, patch, delete]
  - apiGroups: [cert-manager.io]
    resources: [issuers]
    verbs: [list, create, patch, delete]
  # Has certificates issued again when a CA is replaced.
  - apiGroups: [cert-manager.io]
    resources: [certificates/status]
    verbs: [patch]
  # The keys of the CAs, the operator's own certificates, and the CA certificates for clients.
  # They are in the namespace of each Kafka, which is not known in advance.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, patch, delete]
  {{- end }}
  {{- end }}
  {{- if $rebalance }}
  # Rebalances, and the ConfigMaps that store their proposals.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkarebalances]
    verbs: [get, list, watch, patch]
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkarebalances/status]
    verbs: [patch]
  {{- if not $cluster }}
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, patch, delete]
  # Shows which brokers Strimzi will remove, or has added.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkanodepools]
    verbs: [list, watch]
  {{- if not $topic }}
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas]
    verbs: [get, list, watch]
  - apiGroups: [core.strimzi.io]
    resources: [strimzipodsets]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  {{- end }}
  {{- end }}
  {{- end }}
  {{- if $webhook }}
  # Resources with templated volumes. The volumes controller stores its restarts in an
  # annotation. Admission also gets the Kafka of a pool that is deleted.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas, kafkanodepools, kafkaconnects, kafkamirrormaker2s]
    verbs: [get, list, watch{{ if $volumes }}, patch{{ end }}]
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkarebalances]
    verbs: [get, list, watch]
  # The ConfigMap with the state of each Kafka cluster, in the namespace of the Kafka. The
  # operator lists only those with the label sluice.dev/facts, but RBAC cannot select by
  # label, and the namespaces are not known in advance.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch]
  {{- end }}
  {{- if $volumes }}
  # Pods are annotated for a restart by Strimzi; those that never started are deleted. A pod
  # set is annotated so that Strimzi tries again to create a pod.
  - apiGroups: [core.strimzi.io]
    resources: [strimzipodsets]
    verbs: [list, watch, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch, patch, delete]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  {{- end }}
  {{- if $webhook }}
  # The caBundle of the operator's own webhook configurations.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
    resourceNames: [{{ .Release.Name | quote }}]
    verbs: [get, list, watch, patch]
  {{- end }}
  {{- if and .Values.metrics.enabled .Values.metrics.secure }}
  # Authentication and authorization of requests for metrics.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  {{- end }}
{{- end }}

{{- /*
What the operator may do in each of clusters.namespaces: the rules of a namespaced installation
that only runs clusters.
*/}}
{{- define "sluice.clusterRules" }}
  {{- $values := deepCopy .Values }}
  {{- $_ := set $values "controllers" (list "cluster") }}
  {{- $_ := set $values "watchNamespaces" .Values.clusters.namespaces }}
  {{- $_ := unset $values.clusters "namespaces" }}
  {{- $_ := set $values.webhook "enabled" false }}
  {{- $_ := set $values.crds "install" false }}
  {{- $_ := set $values.metrics "secure" false }}
  {{- include "sluice.rules" (dict "Values" $values "Release" .Release) }}
{{- end }}

{{- /* What the operator may do in its own namespace. */}}
{{- define "sluice.ownRules" }}
  # Leader election: its Lease, and the Event that names the leader. RBAC cannot restrict
  # create to a name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [sluice-leader]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  {{- if has "topic" .Values.controllers }}
  # The ConfigMap with the replicas that are being copied to change a replication factor.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, update, delete]
  {{- end }}
  {{- with include "sluice.externalSecrets" . }}
  # The Secrets in externalClusters.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ . }}
    verbs: [get]
  {{- end }}
  {{- if .Values.webhook.enabled }}
  # The Lease with the times at which the deletion of a Kafka was refused.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [sluice-refused-deletions]
    verbs: [get, update]
  # The Secret with the serving certificate.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ include "sluice.certSecret" . }}]
    verbs: [get, list, watch{{ if not .Values.certManager.enabled }}, update{{ end }}]
  {{- if not .Values.certManager.enabled }}
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  {{- end }}
  {{- end }}
{{- end }}
