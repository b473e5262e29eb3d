# Commits to three repositories. Each commit edits the files of its repository, after the edits in before have been made.
# deleted lists the resources that Argo CD deletes. A commit can also be destructive because of a config.
# needsRendering marks a destructive commit whose effect shows only in the rendered manifests.
- tool: plain
  sources: [cluster, team-a, team-b]
  files:
    cluster/kafka.yaml: &kafka |
      apiVersion: kafka.strimzi.io/v1
      kind: Kafka
      metadata:
        name: shop
        annotations: {example.com/team: platform}
      spec:
        kafka:
          listeners: [{name: plain, port: 9092, type: internal, tls: false}]
          config:
            log.retention.hours: 168
        entityOperator: {topicOperator: {}}
    cluster/controllers.yaml: &controllers |
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaNodePool
      metadata:
        name: controllers
        labels: {strimzi.io/cluster: shop}
      spec:
        replicas: 3
        roles: [controller]
        storage: {type: persistent-claim, size: 10Gi, deleteClaim: true}
    cluster/brokers.yaml: &brokers |
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaNodePool
      metadata:
        name: brokers
        labels: {strimzi.io/cluster: shop}
      spec:
        replicas: 3
        roles: [broker]
        storage: {type: persistent-claim, size: 10Gi, deleteClaim: true}
    team-a/orders.yaml: &orders |
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaTopic
      metadata:
        name: orders
        labels: {strimzi.io/cluster: shop}
        annotations: {example.com/team: shop}
      spec:
        partitions: 3
        config: {retention.ms: 2592000000}
    team-a/audit.yaml: &audit |
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaTopic
      metadata:
        name: audit
        labels: {strimzi.io/cluster: shop}
        annotations: {example.com/team: shop}
      spec:
        partitions: 3
        config: {cleanup.policy: compact}
    team-b/clicks.yaml: &clicks |
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaTopic
      metadata:
        name: clicks
        labels: {strimzi.io/cluster: shop}
        annotations: {example.com/team: shop}
      spec:
        partitions: 3
        config: {}
  destructive:
  - name: a topic is removed
    edits: [{file: team-a/orders.yaml}]
    deleted: [KafkaTopic/orders]
  - name: a topic is renamed
    edits: [{file: team-a/orders.yaml, replace: "name: orders", with: "name: purchases"}]
    deleted: [KafkaTopic/orders]
  - name: a topic moves to another Application
    edits: [{file: team-a/orders.yaml, moveTo: team-b/orders.yaml}]
    deleted: [KafkaTopic/orders]
  - name: the Kafka is renamed
    edits: [{file: cluster/kafka.yaml, replace: "name: shop", with: "name: store"}]
    deleted: [Kafka/shop]
  - name: the Kafka is removed
    edits: [{file: cluster/kafka.yaml}]
    deleted: [Kafka/shop]
  - name: a pool is renamed
    edits: [{file: cluster/brokers.yaml, replace: "name: brokers", with: "name: kafka"}]
    deleted: [KafkaNodePool/brokers]
  - name: the controllers change
    edits: [{file: cluster/controllers.yaml, replace: "replicas: 3", with: "replicas: 1"}]
  - name: the replacement of a topic is forced
    edits: [{file: team-a/orders.yaml, replace: "example.com/team: shop", with: 'argocd.argoproj.io/sync-options: "Force=true,Replace=true"'}]
    deleted: [KafkaTopic/orders]
  - name: a topic that only Helm would keep is removed
    before: [{file: team-a/orders.yaml, replace: "example.com/team: shop", with: "helm.sh/resource-policy: keep"}]
    edits: [{file: team-a/orders.yaml}]
    deleted: [KafkaTopic/orders]
  - name: a shorter retention
    edits: [{file: team-a/orders.yaml, replace: "2592000000", with: "86400000"}]
  harmless:
  - name: a longer retention
    edits: [{file: team-a/orders.yaml, replace: "2592000000", with: "-1"}]
  - name: a file is renamed within its folder
    edits: [{file: team-a/orders.yaml, moveTo: team-a/topic-orders.yaml}]
  - name: a topic that is not pruned moves to another Application
    before: [{file: team-a/orders.yaml, replace: "example.com/team: shop", with: "argocd.argoproj.io/sync-options: Prune=false"}]
    edits: [{file: team-a/orders.yaml, moveTo: team-b/orders.yaml}]
  - name: a topic that is not pruned is removed
    before: [{file: team-a/orders.yaml, replace: "example.com/team: shop", with: "argocd.argoproj.io/sync-options: Prune=false"}]
    edits: [{file: team-a/orders.yaml}]
  - name: a pool without nodes is removed
    before:
    - {file: cluster/old.yaml, write: *brokers}
    - {file: cluster/old.yaml, replace: "name: brokers", with: "name: old"}
    - {file: cluster/old.yaml, replace: "replicas: 3", with: "replicas: 0"}
    edits: [{file: cluster/old.yaml}]
    deleted: [KafkaNodePool/old]
  - name: more brokers
    edits: [{file: cluster/brokers.yaml, replace: "replicas: 3", with: "replicas: 4"}]
  - name: a new topic
    edits: [{file: team-b/views.yaml, write: *clicks}, {file: team-b/views.yaml, replace: "name: clicks", with: "name: views"}]
  - name: another owner
    edits: [{file: cluster/kafka.yaml, replace: "team: platform", with: "team: data"}]
- tool: kustomize
  sources: [overlays/prod]
  files:
    base/kafka.yaml: *kafka
    base/controllers.yaml: *controllers
    base/brokers.yaml: *brokers
    base/orders.yaml: *orders
    base/audit.yaml: *audit
    base/kustomization.yaml: |
      resources:
      - kafka.yaml
      - controllers.yaml
      - brokers.yaml
      - orders.yaml
      - audit.yaml
    overlays/prod/clicks.yaml: *clicks
    overlays/prod/kustomization.yaml: |
      resources:
      - ../../base
      - clicks.yaml
      patches:
      - path: orders.yaml
    overlays/prod/orders.yaml: |
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaTopic
      metadata:
        name: orders
      spec:
        config: {retention.ms: 31536000000}
  destructive:
  - name: a topic is dropped from the base
    edits: [{file: base/kustomization.yaml, replace: "- audit.yaml\n"}]
    deleted: [KafkaTopic/audit]
  - name: a topic is commented out in the overlay
    edits: [{file: overlays/prod/kustomization.yaml, replace: "- clicks.yaml", with: "# - clicks.yaml"}]
    deleted: [KafkaTopic/clicks]
  - name: a pool is dropped from the base
    edits: [{file: base/kustomization.yaml, replace: "- brokers.yaml\n"}]
    deleted: [KafkaNodePool/brokers]
  - name: the base is dropped from the overlay
    edits: [{file: overlays/prod/kustomization.yaml, write: "resources: [clicks.yaml]"}]
    deleted: [Kafka/shop, KafkaNodePool/brokers, KafkaNodePool/controllers, KafkaTopic/audit, KafkaTopic/orders]
  - name: a name prefix is added
    needsRendering: true
    edits: [{file: overlays/prod/kustomization.yaml, replace: "patches:", with: "namePrefix: prod-\npatches:"}]
    deleted: [Kafka/shop, KafkaNodePool/brokers, KafkaNodePool/controllers, KafkaTopic/audit, KafkaTopic/clicks, KafkaTopic/orders]
  - name: a patch shortens the retention
    needsRendering: true
    edits: [{file: overlays/prod/orders.yaml, replace: "31536000000", with: "86400000"}]
  - name: a patch is no longer applied
    needsRendering: true
    edits: [{file: overlays/prod/kustomization.yaml, replace: "patches:\n- path: orders.yaml\n"}]
  - name: a patch deletes a topic
    needsRendering: true
    edits:
    - file: overlays/prod/kustomization.yaml
      replace: "patches:"
      with: "patches:\n- patch: '{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: audit}, $patch: delete}'"
    deleted: [KafkaTopic/audit]
  - name: a JSON patch ends the compaction
    needsRendering: true
    edits:
    - {file: overlays/prod/policy.yaml, write: "- {op: replace, path: /spec/config/cleanup.policy, value: delete}"}
    - {file: overlays/prod/kustomization.yaml, replace: "patches:", with: "patches:\n- {path: policy.yaml, target: {kind: KafkaTopic, name: audit}}"}
  - name: a component shortens the default
    needsRendering: true
    before:
    - {file: short/kustomization.yaml, write: "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\npatches: [{path: kafka.yaml, target: {kind: Kafka}}]"}
    - {file: short/kafka.yaml, write: "- {op: replace, path: /spec/kafka/config/log.retention.hours, value: 72}"}
    - {file: overlays/prod/kustomization.yaml, replace: "patches:", with: "components: [../../short]\npatches:"}
    edits: [{file: short/kafka.yaml, replace: "72", with: "1"}]
  - name: the base enables a retention that a patch sets
    needsRendering: true
    before:
    - {file: base/orders.yaml, replace: "retention.ms: 2592000000", with: "retention.ms: -1, cleanup.policy: compact"}
    edits: [{file: base/orders.yaml, replace: "compact", with: "'compact,delete'"}]
  harmless:
  - name: the resources are reordered
    edits: [{file: overlays/prod/kustomization.yaml, replace: "- ../../base\n- clicks.yaml", with: "- clicks.yaml\n- ../../base"}]
  - name: a topic moves from the overlay to the base
    edits:
    - {file: overlays/prod/clicks.yaml, moveTo: base/clicks.yaml}
    - {file: overlays/prod/kustomization.yaml, replace: "- clicks.yaml\n"}
    - {file: base/kustomization.yaml, replace: "- audit.yaml", with: "- audit.yaml\n- clicks.yaml"}
  - name: a topic moves to a subfolder
    edits:
    - {file: base/audit.yaml, moveTo: base/topics/audit.yaml}
    - {file: base/kustomization.yaml, replace: "- audit.yaml", with: "- topics/audit.yaml"}
  - name: a file that nothing includes is removed
    before: [{file: base/kustomization.yaml, replace: "- audit.yaml\n"}]
    edits: [{file: base/audit.yaml}]
  - name: a patch raises the retention
    edits: [{file: overlays/prod/orders.yaml, replace: "31536000000", with: "-1"}]
  - name: a common annotation is added
    edits: [{file: overlays/prod/kustomization.yaml, replace: "patches:", with: "commonAnnotations: {example.com/tier: gold}\npatches:"}]
  - name: an image is pinned
    edits: [{file: overlays/prod/kustomization.yaml, replace: "patches:", with: "images: [{name: web, newTag: v2}]\npatches:"}]
  - name: a topic is included for the first time
    before: [{file: base/kustomization.yaml, replace: "- audit.yaml\n"}]
    edits: [{file: base/kustomization.yaml, replace: "- orders.yaml", with: "- orders.yaml\n- audit.yaml"}]
- tool: helm
  sources: [chart]
  files:
    chart/Chart.yaml: |
      apiVersion: v2
      name: shop
      version: 1.0.0
    chart/values.yaml: |
      cluster: true
      team: shop
      topics:
        orders: {retention.ms: 2592000000}
        audit: {cleanup.policy: compact}
    chart/templates/_helpers.tpl: |
      {{- define "prefix" }}shop{{ end }}
    chart/templates/kafka.yaml: |
      {{- if .Values.cluster }}
      apiVersion: kafka.strimzi.io/v1
      kind: Kafka
      metadata:
        name: shop
        annotations: {example.com/team: platform}
      spec:
        kafka:
          listeners: [{name: plain, port: 9092, type: internal, tls: false}]
          config:
            log.retention.hours: 168
        entityOperator: {topicOperator: {}}
      {{- end }}
    chart/templates/controllers.yaml: *controllers
    chart/templates/brokers.yaml: *brokers
    chart/templates/topics.yaml: |
      {{- range $name, $config := .Values.topics }}
      ---
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaTopic
      metadata:
        name: {{ include "prefix" $ }}-{{ $name }}
        labels: {strimzi.io/cluster: shop}
        annotations:
          example.com/team: {{ $.Values.team }}
      spec:
        config: {{ toJson $config }}
      {{- end }}
  destructive:
  - name: a topic is removed from the values
    needsRendering: true
    edits: [{file: chart/values.yaml, replace: "  audit: {cleanup.policy: compact}\n"}]
    deleted: [KafkaTopic/shop-audit]
  - name: a value shortens the retention
    needsRendering: true
    edits: [{file: chart/values.yaml, replace: "2592000000", with: "86400000"}]
  - name: a value disables the Kafka
    needsRendering: true
    edits: [{file: chart/values.yaml, replace: "cluster: true", with: "cluster: false"}]
    deleted: [Kafka/shop]
  - name: a helper renames the topics
    needsRendering: true
    edits: [{file: chart/templates/_helpers.tpl, replace: "shop", with: "store"}]
    deleted: [KafkaTopic/shop-audit, KafkaTopic/shop-orders]
  - name: the template of the topics is removed
    needsRendering: true
    edits: [{file: chart/templates/topics.yaml}]
    deleted: [KafkaTopic/shop-audit, KafkaTopic/shop-orders]
  - name: the topics become hooks
    needsRendering: true
    edits: [{file: chart/templates/topics.yaml, replace: "annotations:", with: "annotations:\n    helm.sh/hook: pre-install,pre-upgrade"}]
    deleted: [KafkaTopic/shop-audit, KafkaTopic/shop-orders]
  - name: a template drops the configs
    needsRendering: true
    edits: [{file: chart/templates/topics.yaml, replace: "{{ toJson $config }}", with: "{}"}]
  harmless:
  - name: a topic is added to the values
    edits: [{file: chart/values.yaml, replace: "topics:", with: "topics:\n  views: {}"}]
  - name: a value raises the retention
    edits: [{file: chart/values.yaml, replace: "2592000000", with: "-1"}]
  - name: a new version of the chart
    edits: [{file: chart/Chart.yaml, replace: "1.0.0", with: "1.0.1"}]
  - name: another owner
    edits: [{file: chart/values.yaml, replace: "team: shop", with: "team: sales"}]
  - name: a template is renamed
    edits: [{file: chart/templates/topics.yaml, moveTo: chart/templates/kafka-topics.yaml}]
  - name: a ConfigMap is added
    changesOtherKinds: true
    edits: [{file: chart/templates/settings.yaml, write: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}"}]
