<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="sluice validate" tests="12" failures="9">
  <testsuite name="broken.yaml" tests="3" failures="3">
    <testcase name="KafkaTopic Under_Score" classname="broken.yaml" file="broken.yaml" line="6">
      <failure message="KafkaTopic/Under_Score: spec: Required value: add this field, even if it is only {} [field-required]" type="field-required">broken.yaml:6: error: KafkaTopic/Under_Score: spec: Required value: add this field, even if it is only {} [field-required]&#xA;broken.yaml:11: error: KafkaTopic/Under_Score: metadata.annotations[strimzi.io/managed]: Invalid value: &#34;false&#34;: must be a string, and is a boolean: put it in quotes [manifest-wrong-type]&#xA;</failure>
    </testcase>
    <testcase name="KafkaTopic Under_Score" classname="broken.yaml" file="broken.yaml" line="13">
      <failure message="KafkaTopic/Under_Score: metadata.name: Invalid value: &#34;Under_Score&#34;: must be at most 253 lowercase letters, digits, &#39;-&#39; and &#39;.&#39;, and begin and end with a letter or digit: change it and, to keep the name in Kafka, set spec.topicName: &#34;Under_Score&#34; [manifest-metadata]" type="manifest-metadata">broken.yaml:16: error: KafkaTopic/Under_Score: metadata.name: Invalid value: &#34;Under_Score&#34;: must be at most 253 lowercase letters, digits, &#39;-&#39; and &#39;.&#39;, and begin and end with a letter or digit: change it and, to keep the name in Kafka, set spec.topicName: &#34;Under_Score&#34; [manifest-metadata]&#xA;broken.yaml:21: error: KafkaTopic/Under_Score: spec.partitions: Invalid value: &#34;0&#34;: must be 1 or more; leave it out to use the broker&#39;s num.partitions [topic-partitions-range]&#xA;</failure>
      <system-out>broken.yaml:21: warning: KafkaTopic/Under_Score: spec.partitions: duplicate key, and only the last one counts: remove one of them [manifest-key-twice]&#xA;</system-out>
    </testcase>
    <testcase name="the file" classname="broken.yaml" file="broken.yaml">
      <failure message="not valid YAML: mapping values are not allowed in this context; correct it, or skip the file with --exclude [manifest-syntax]" type="manifest-syntax">broken.yaml:4: error: not valid YAML: mapping values are not allowed in this context; correct it, or skip the file with --exclude [manifest-syntax]&#xA;</failure>
    </testcase>
  </testsuite>
  <testsuite name="list.json" tests="2" failures="1">
    <testcase name="KafkaTopic shop/a" classname="list.json" file="list.json" line="5"></testcase>
    <testcase name="KafkaTopic shop/b" classname="list.json" file="list.json" line="13">
      <failure message="KafkaTopic/b: spec.partitions: Invalid value: &#34;0&#34;: must be 1 or more [field-value]" type="field-value">list.json:18: error: KafkaTopic/b: spec.partitions: Invalid value: &#34;0&#34;: must be 1 or more [field-value]&#xA;list.json:19: error: KafkaTopic/b: spec.replicas: Invalid value: &#34;3&#34;: must be a whole number, and is a string: remove the quotes [manifest-wrong-type]&#xA;</failure>
    </testcase>
  </testsuite>
  <testsuite name="old-api.yaml" tests="1" failures="1">
    <testcase name="KafkaTopic old" classname="old-api.yaml" file="old-api.yaml" line="1">
      <failure message="KafkaTopic/old: spec.partitions: Invalid value: &#34;0&#34;: must be 1 or more; leave it out to use the broker&#39;s num.partitions [topic-partitions-range]" type="topic-partitions-range">old-api.yaml:6: error: KafkaTopic/old: spec.partitions: Invalid value: &#34;0&#34;: must be 1 or more; leave it out to use the broker&#39;s num.partitions [topic-partitions-range]&#xA;</failure>
      <system-out>old-api.yaml:3: warning: KafkaTopic/old: metadata.labels[strimzi.io/cluster]: without this label no operator creates the topic: set it to the name of the Kafka that the topic belongs to [topic-cluster-label-missing]&#xA;</system-out>
    </testcase>
  </testsuite>
  <testsuite name="overlays/dev/kafka.yaml" tests="1" failures="1">
    <testcase name="Kafka shop/my-cluster" classname="overlays/dev/kafka.yaml" file="overlays/dev/kafka.yaml" line="1">
      <failure message="Kafka/my-cluster: metadata.annotations[sluice.dev/pod-templated-volumes][1].name: Invalid value: &#34;creds&#34;: metadata.annotations[sluice.dev/pod-templated-volumes][0] is named creds too, and a pod cannot have two volumes with the same name: rename one of them [volume-name-duplicate]" type="volume-name-duplicate">overlays/dev/kafka.yaml:11: error: Kafka/my-cluster: metadata.annotations[sluice.dev/pod-templated-volumes][1].name: Invalid value: &#34;creds&#34;: metadata.annotations[sluice.dev/pod-templated-volumes][0] is named creds too, and a pod cannot have two volumes with the same name: rename one of them [volume-name-duplicate]&#xA;</failure>
    </testcase>
  </testsuite>
  <testsuite name="overlays/prod/kafka.yaml" tests="1" failures="1">
    <testcase name="Kafka shop/my-cluster" classname="overlays/prod/kafka.yaml" file="overlays/prod/kafka.yaml" line="1">
      <failure message="Kafka/my-cluster: metadata.annotations[sluice.dev/pod-templated-volumes][1].name: Invalid value: &#34;creds&#34;: metadata.annotations[sluice.dev/pod-templated-volumes][0] is named creds too, and a pod cannot have two volumes with the same name: rename one of them [volume-name-duplicate]" type="volume-name-duplicate">overlays/prod/kafka.yaml:11: error: Kafka/my-cluster: metadata.annotations[sluice.dev/pod-templated-volumes][1].name: Invalid value: &#34;creds&#34;: metadata.annotations[sluice.dev/pod-templated-volumes][0] is named creds too, and a pod cannot have two volumes with the same name: rename one of them [volume-name-duplicate]&#xA;</failure>
    </testcase>
  </testsuite>
  <testsuite name="pool.yaml" tests="1" failures="0">
    <testcase name="KafkaNodePool shop/brokers" classname="pool.yaml" file="pool.yaml" line="1">
      <system-out>pool.yaml:1: note: KafkaNodePool/brokers: Kafka/my-cluster is defined more than once, in overlays/dev/kafka.yaml, overlays/prod/kafka.yaml, and it is unclear which of them belongs to this object (and 2 other objects), so rules that need it were skipped: put related objects into one file or folder, or check the alternatives separately&#xA;</system-out>
    </testcase>
  </testsuite>
  <testsuite name="topics.yaml" tests="2" failures="2">
    <testcase name="KafkaTopic shop/orders" classname="topics.yaml" file="topics.yaml" line="3">
      <failure message="KafkaTopic/orders: metadata.name: Invalid value: &#34;orders&#34;: KafkaTopic shop/orders-again manages this topic already: choose another name, or annotate one of the two resources strimzi.io/managed: &#34;false&#34; before you delete it, so that the topic is kept [topic-duplicate]" type="topic-duplicate">topics.yaml:6: error: KafkaTopic/orders: metadata.name: Invalid value: &#34;orders&#34;: KafkaTopic shop/orders-again manages this topic already: choose another name, or annotate one of the two resources strimzi.io/managed: &#34;false&#34; before you delete it, so that the topic is kept [topic-duplicate]&#xA;</failure>
      <system-out>topics.yaml:15: warning: KafkaTopic/orders: spec.config[min.insync.replicas]: higher than replicas, which is 2, so writes with acks=all fail while any replica is down: set it to 1 or less [topic-min-isr-above-replicas]&#xA;</system-out>
    </testcase>
    <testcase name="KafkaTopic shop/orders-again" classname="topics.yaml" file="topics.yaml" line="18">
      <failure message="KafkaTopic/orders-again: spec.topicName: Invalid value: &#34;orders&#34;: KafkaTopic shop/orders manages this topic already: choose another name, or annotate one of the two resources strimzi.io/managed: &#34;false&#34; before you delete it, so that the topic is kept [topic-duplicate]" type="topic-duplicate">topics.yaml:26: error: KafkaTopic/orders-again: spec.topicName: Invalid value: &#34;orders&#34;: KafkaTopic shop/orders manages this topic already: choose another name, or annotate one of the two resources strimzi.io/managed: &#34;false&#34; before you delete it, so that the topic is kept [topic-duplicate]&#xA;topics.yaml:29: error: KafkaTopic/orders-again: spec.config[cleanup.policy]: Invalid value: &#34;{\&#34;delete\&#34;:true}&#34;: must be a string, a number, a boolean or a list of these, not a map [topic-config-shape]&#xA;</failure>
      <system-out>topics.yaml:28: warning: KafkaTopic/orders-again: spec.config[retention.ms]: has no value: set one, or remove the key; kubectl apply drops it, but other ways to apply are refused [topic-config-shape]&#xA;</system-out>
    </testcase>
  </testsuite>
  <testsuite name="all files" tests="1" failures="0">
    <testcase name="the file" classname="all files">
      <system-out>note: Strimzi 1.0 and newer do not serve kafka.strimzi.io/v1beta2: convert 1 object with Strimzi&#39;s api-conversion tool&#xA;</system-out>
    </testcase>
  </testsuite>
</testsuites>
