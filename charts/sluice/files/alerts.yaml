# Prometheus rules for Sluice. docs/reference/monitoring.md says what to do about each alert.
# The chart replaces the job sluice/sluice with the namespace and the name of its release.
# No alert keeps the label of a pod, so that it goes on when another replica becomes the leader.
groups:
  - name: sluice
    rules:
      - alert: SluiceDown
        expr: absent(up{job="sluice/sluice"} == 1)
        for: 5m
        labels: {severity: critical, job: "sluice/sluice"}
        annotations:
          summary: No replica of Sluice answers.
          description: Kafka's resources cannot be changed, and pods that need Sluice are not created. Check the pods of Sluice.

      # Only the API server knows about calls that never arrive.
      - alert: SluiceWebhookUnreachable
        expr: |
          sum by (name) (rate(apiserver_admission_webhook_rejection_count{name=~".+[.]sluice[.]dev", error_type="calling_webhook_error"}[5m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The API server cannot call Sluice.
          description: Requests for the webhook {{ $labels.name }} are refused. Check the pods of Sluice, and the network between them and the API server.

      - alert: SluiceAdmissionFailing
        expr: |
          sum by (job, kind) (rate(sluice_admission_requests_total{job="sluice/sluice", verdict=~"unavailable|failed"}[5m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Sluice refuses requests that it cannot check.
          description: Requests for the kind {{ $labels.kind }} fail. The log of Sluice says why.

      - alert: SluiceNoLeader
        expr: max by (job) (leader_election_master_status{job="sluice/sluice"}) == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: No replica of Sluice runs the controllers.
          description: Topics are not applied, and missing pods of Kafka are not created. Check the log of Sluice and the Lease sluice-leader.

      # A Kafka without node pools is only not ready.
      - alert: SluiceClusterUnreachable
        expr: |
          max by (job, namespace, cluster) (sluice_cluster_reachable{job="sluice/sluice"}) == 0
          and on (job, namespace, cluster) sluice_cluster_nodes{job="sluice/sluice"} > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: A Kafka cluster does not answer.
          description: Run kubectl describe kafka -n {{ $labels.namespace }} {{ $labels.cluster }} to find out which pods are down.

      - alert: SluiceClusterDataAtRisk
        expr: |
          max by (job, namespace, cluster, reason) (sluice_cluster_condition{job="sluice/sluice", reason=~"DiskTerminating|LogDirOffline|MetadataMissing"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A Kafka cluster may lose data.
          description: Before you delete any pod, read the warning {{ $labels.reason }} in kubectl describe kafka -n {{ $labels.namespace }} {{ $labels.cluster }}.

      # The next three are timed for each broker, so that a long rolling restart does not add up to an alert.
      - alert: SluicePartitionsOffline
        expr: |
          max by (job, namespace, cluster, broker) (sluice_health_problem{job="sluice/sluice", problem="OfflinePartitions"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Partitions have no leader.
          description: Clients cannot read or write partitions on broker {{ $labels.broker }}. Start that broker with its disks. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.

      - alert: SluicePartitionsUnderMinISR
        expr: |
          max by (job, namespace, cluster, broker) (sluice_health_problem{job="sluice/sluice", problem="UnderMinISR"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Partitions are below min.insync.replicas.
          description: Writes with acks=all fail, because replicas on broker {{ $labels.broker }} are not in sync. Check its pod. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.

      - alert: SluicePartitionsUnderReplicated
        expr: |
          max by (job, namespace, cluster, broker) (sluice_health_problem{job="sluice/sluice", problem="UnderReplicated"})
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Partitions are under-replicated.
          description: Replicas on broker {{ $labels.broker }} are not in sync. Check its pod and its disks. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.

      - alert: SluiceDiskNearlyFull
        expr: |
          max by (job, namespace, cluster, broker) (sluice_health_problem{job="sluice/sluice", problem="DisksNearlyFull"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A disk of a broker is nearly full.
          description: Enlarge the disk of broker {{ $labels.broker }}, or move replicas away from it. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.

      - alert: SluiceDiskFull
        expr: |
          max by (job, namespace, cluster, broker) (sluice_health_disk_used_ratio{job="sluice/sluice"}) >= 0.95
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A broker is running out of disk space.
          description: A disk of broker {{ $labels.broker }} is {{ $value | humanizePercentage }} full. Enlarge it now, or move replicas while the broker still runs. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.

      - alert: SluiceHealthUnknown
        expr: |
          max by (job, namespace, cluster) (sluice_health_state{job="sluice/sluice", state="Unknown"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Sluice cannot judge the health of a Kafka cluster.
          description: The alerts for its partitions and disks may not fire. Check the brokers, and Sluice's credentials. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.

      # A rolling update may take hours. It is fine as long as it reaches one node after the other.
      - alert: SluiceClusterNotReady
        expr: |
          max by (job, namespace, cluster) (sluice_cluster_condition{job="sluice/sluice", type="NotReady"})
          unless on (job, namespace, cluster) increase(sluice_cluster_restarts_total{job="sluice/sluice"}[15m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A Kafka cluster is not ready.
          description: Run kubectl describe kafka -n {{ $labels.namespace }} {{ $labels.cluster }} to find out why.

      - alert: SluiceClusterCertificateNotRenewed
        expr: |
          max by (job, namespace, cluster, reason) (sluice_cluster_condition{job="sluice/sluice", reason=~"CertificateNotRenewed|CertificateExpired|CertificateMissing|CertManagerMissing"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A certificate of a Kafka cluster is not renewed.
          description: Check cert-manager, and read the warning {{ $labels.reason }} in kubectl describe kafka -n {{ $labels.namespace }} {{ $labels.cluster }}.

      - alert: SluiceServingCertificateNotRenewed
        expr: min by (job) (sluice_serving_certificate_renewal_timestamp_seconds{job="sluice/sluice"} > 0) < time()
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The certificate of Sluice's webhooks is not renewed.
          description: It was due at {{ $value | humanizeTimestamp }}, and admission fails when it expires. Check the log of Sluice, or cert-manager.

      # Without topics nothing is missed, and Sluice makes no calls that would show a recovery.
      - alert: SluiceTopicsNotApplied
        expr: |
          max by (job, cluster) (sluice_topic_cluster_reachable{job="sluice/sluice"}) == 0
          and on (job, cluster) sluice_topic_resources{job="sluice/sluice", state!~"paused|unmanaged"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Sluice cannot apply KafkaTopics.
          description: It cannot connect to the Kafka cluster {{ $labels.cluster }}. The Events of the cluster say why.

      # Empty partitions finish without any copied bytes.
      - alert: SluiceRebalanceStuck
        expr: |
          max by (job, namespace, name) (sluice_rebalance_moved_ratio{job="sluice/sluice"})
          unless on (job, namespace, name) changes(sluice_rebalance_copied_bytes{job="sluice/sluice"}[15m]) > 0
          unless on (job, namespace, name) changes(sluice_rebalance_partitions{job="sluice/sluice", state="finished"}[15m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A rebalance makes no progress.
          description: The rebalance {{ $labels.name }} in {{ $labels.namespace }} moves nothing. Its status says what it waits for.
