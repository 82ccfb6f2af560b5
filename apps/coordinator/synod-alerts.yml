# Prometheus alert rules for synod-coordinator, the other servers, and plain or sharded services.
# Scrape the status address of every node, with one job for each cluster, and list this file under
# `rule_files`. A rule whose metric a cluster lacks never fires. See docs/monitoring.md.
groups:
  - name: synod-cluster
    rules:
      - alert: SynodMemberDown
        # Prometheus renames the label if the scrape configuration adds one with the same name.
        expr: max by (job, node) (label_replace(synod_node_down, "node", "$1", "exported_node", "(.+)")) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'A member of {{ $labels.job }} cannot reach node {{ $labels.node }}'
          action: Start the node, or use `synodctl members replace`.
      - alert: SynodScrapeFails
        expr: up == 0 and on (job, instance) (last_over_time(synod_nodes[1d]) or ALERTS{alertname="SynodScrapeFails"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} serves no metrics'
          action: Start the node, or stop scraping it if it has left the cluster.
      - alert: SynodClusterDown
        # The second line fires for a day after service discovery has removed all targets.
        expr: >-
          max by (job) (up) == 0 and on (job) (last_over_time(synod_nodes[1d]) or ALERTS{alertname="SynodClusterDown"})
          or max by (job) (last_over_time(synod_nodes[1d])) unless on (job) up
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No node of {{ $labels.job }} serves metrics'
          action: Start the nodes, or check the network to them.
      - alert: SynodNoLeader
        expr: synod_leader == 0 or synod_groups_leaderless > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} knows no leader of the service or of a shard'
          action: Check with `synodctl members` that a majority is up.
      - alert: SynodNotReady
        expr: synod_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is not ready, for example because its disk hangs'
          action: Read the reason at `/readyz`.
      - alert: SynodShardsWithoutMajority
        expr: max by (job) (synod_shards_without_majority) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} shards of {{ $labels.job }} have no majority'
          action: Start their nodes, which `synodctl shards` lists.
      - alert: SynodMovesBlocked
        expr: max by (job) (synod_moves_blocked) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Rebalancing of {{ $labels.job }} is stuck'
          action: See the problem in `synodctl status`.
      - alert: SynodWritesStalled
        expr: >-
          max by (job, instance) (synod_uncommitted_entries > 0 and changes(synod_committed_index[2m]) == 0
          or synod_shard_uncommitted_entries > 0 and changes(synod_shard_applied_index[2m]) == 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} leads, and has writes that it cannot commit'
          action: Check the disks and the network of the voters.
      - alert: SynodSealed
        expr: max by (job) (synod_sealed) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} rejects writes, because a final backup has sealed it'
          action: Finish the move to disk, or run `synodctl unseal`.
      - alert: SynodReplicasDiverged
        expr: synod_state_diverged_index > 0 or synod_groups_diverged > 0
        labels: {severity: critical}
        annotations:
          summary: 'The state of {{ $labels.instance }} differs from that of another replica, so it rejects calls'
          action: Stop any upgrade, start the nodes that are down, and see docs/data-safety.md.

  - name: synod-resources
    rules:
      - alert: SynodDiskNearlyFull
        expr: synod_disk_available_bytes < 1.5 * synod_disk_required_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has little more free space than it needs'
          action: Add space before the node rejects growth.
      - alert: SynodDiskFull
        expr: max by (job) (synod_disk_full) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} rejects growth, because a node is short of disk space'
          action: Add space to the node that `synodctl status` names.
      - alert: SynodNearQuota
        # On a sharded node, the quota applies to each shard.
        expr: >-
          max by (job) ((synod_shard_state_bytes or (synod_state_bytes unless on (job, instance) synod_groups))
          / on (job, instance) group_left () (synod_quota_bytes > 0)) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The state of {{ $labels.job }} is at {{ $value | humanizePercentage }} of the quota'
          action: Delete data and compact the store's history, or raise the quota on every node.
      - alert: SynodOverQuota
        expr: max by (job) (synod_over_quota) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} rejects growth, because its state is at the quota'
          action: Delete data, or raise the quota on every node.
      - alert: SynodLogFull
        expr: max by (job) (synod_log_full) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} rejects writes, because a log is at its cap'
          action: Look for failing or slow snapshots in the logs of the nodes.
      - alert: SynodSnapshotsFail
        expr: increase(synod_snapshots_failed_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot compact its log'
          action: See the log of the node.
      - alert: SynodCertificateExpires
        expr: >-
          synod_certificate_expiry_timestamp_seconds - time() < 14 * 86400
          or synod_client_certificate_expiry_timestamp_seconds - time() < 14 * 86400
          or synod_authority_expiry_timestamp_seconds - time() < 14 * 86400
          or synod_client_authority_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of {{ $labels.instance }} has less than 14 days left'
          action: Renew it; see docs/security.md.
      - alert: SynodUsersFileInvalid
        expr: synod_users_last_reload_successful == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses an outdated password file'
          action: Correct the file; the log of the node has the cause.
      - alert: SynodTlsFilesInvalid
        expr: synod_certificates_last_reload_successful == 0 or synod_client_certificates_last_reload_successful == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses outdated certificates and authorities'
          action: Correct the files; the log of the node has the cause.
      - alert: SynodPermissionsFileInvalid
        expr: synod_permissions_last_reload_successful == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses outdated permissions'
          action: Correct the file; the log of the node has the cause.

  - name: synod-queues
    rules:
      - alert: SynodQueueLag
        expr: max by (job, topic, group) (synod_queue_group_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Group "{{ $labels.group }}" of topic "{{ $labels.topic }}" is more than 5 minutes behind'
          action: Check its consumers; `synodctl queues` shows the backlog.
      - alert: SynodDeadLetters
        expr: max by (job, topic, group) (synod_queue_group_dead_letters) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Group "{{ $labels.group }}" of topic "{{ $labels.topic }}" has {{ $value }} dead letters'
          action: Read them with `synodctl queues dead-letters`, then replay or discard them.
