# Cases for `promtool test rules`. Samples are one minute apart.
rule_files: [../../../apps/coordinator/synod-alerts.yml]
tests:
  - name: a healthy cluster, and a dead target of another kind
    interval: 1m
    input_series:
      - {series: 'up{job="c", instance="a"}', values: 1x30}
      - {series: 'up{job="other", instance="x"}', values: 0x30}
      - {series: 'synod_nodes{job="c", instance="a"}', values: 3x30}
      - {series: 'synod_leader{job="c", instance="a"}', values: 1x5 0 2x24}
      - {series: 'synod_committed_index{job="c", instance="a"}', values: 7x30}
      - {series: 'synod_uncommitted_entries{job="c", instance="a"}', values: 0x30}
      - {series: 'synod_committed_index{job="c", instance="busy"}', values: 0+9x30}
      - {series: 'synod_uncommitted_entries{job="c", instance="busy"}', values: 4x30}
      - {series: 'synod_ready{job="c", instance="a"}', values: 1x3 0 0 1x25}
      - {series: 'synod_over_quota{job="c", instance="a"}', values: 0x30}
      - {series: 'synod_state_bytes{job="c", instance="a"}', values: 90x30}
      - {series: 'synod_quota_bytes{job="c", instance="a"}', values: 0x30}
      - {series: 'synod_disk_available_bytes{job="c", instance="a"}', values: 0x30}
      - {series: 'synod_disk_required_bytes{job="c", instance="a"}', values: 0x30}
      - {series: 'synod_snapshots_failed_total{job="c", instance="a"}', values: 2x30}
      - {series: 'synod_certificate_expiry_timestamp_seconds{job="c", instance="a"}', values: 9000000x30}
      - {series: 'synod_queue_group_lag_seconds{job="c", instance="a", topic="t", group="g"}', values: 20x30}
      - {series: 'synod_queue_group_dead_letters{job="c", instance="a", topic="t", group="g"}', values: 0x30}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 6m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: a dead member gives one alert of each kind, and a restart none
    interval: 1m
    input_series:
      - {series: 'synod_node_down{job="c", instance="a", node="3"}', values: 1x9 stale}
      - {series: 'synod_node_down{job="c", instance="b", node="3"}', values: 1x9 stale}
      - {series: 'synod_node_down{job="c", instance="a", node="2"}', values: _x3 1 stale}
      - {series: 'synod_nodes{job="c", instance="d"}', values: 3 stale}
      - {series: 'up{job="c", instance="d"}', values: 1 0x8 1}
      - {series: 'up{job="c", instance="a"}', values: 1x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodMemberDown", alertstate="firing", severity="warning", job="c", node="3"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodScrapeFails", alertstate="firing", severity="warning", job="c", instance="d"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  - name: an outage of all nodes is critical for as long as it lasts
    interval: 1m
    input_series:
      - {series: 'synod_nodes{job="c", instance="a"}', values: 3 stale}
      - {series: 'up{job="c", instance="a"}', values: 1 0x1500 1}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodClusterDown", alertstate="firing", severity="critical", job="c"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodScrapeFails", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h3m
        exp_samples: []
  - name: space runs out
    interval: 1m
    input_series:
      - {series: 'synod_state_bytes{job="c", instance="a"}', values: 90x20}
      - {series: 'synod_quota_bytes{job="c", instance="a"}', values: 100x20}
      - {series: 'synod_disk_available_bytes{job="c", instance="a"}', values: 140x20}
      - {series: 'synod_disk_required_bytes{job="c", instance="a"}', values: 100x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodNearQuota", alertstate="firing", severity="warning", job="c"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodDiskNearlyFull", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
  - name: shards are near the quota one by one, not in sum
    interval: 1m
    input_series:
      - {series: 'synod_groups{job="c", instance="a"}', values: 2x40}
      - {series: 'synod_quota_bytes{job="c", instance="a"}', values: 100x40}
      - {series: 'synod_state_bytes{job="c", instance="a"}', values: 100x20 140x19}
      - {series: 'synod_shard_state_bytes{job="c", instance="a", shard="0"}', values: 50x40}
      - {series: 'synod_shard_state_bytes{job="c", instance="a", shard="1"}', values: 50x20 90x19}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodNearQuota", alertstate="firing", severity="warning", job="c"}', value: 1}
  - name: queues
    interval: 1m
    input_series:
      - {series: 'synod_queue_group_lag_seconds{job="c", instance="a", topic="t", group="g"}', values: 0+60x20}
      - {series: 'synod_queue_group_lag_seconds{job="c", instance="b", topic="t", group="g"}', values: 0+60x20}
      - {series: 'synod_queue_group_dead_letters{job="c", instance="a", topic="t", group="g"}', values: 0x10 2x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodQueueLag", alertstate="firing", severity="warning", job="c", topic="t", group="g"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodDeadLetters", alertstate="firing", severity="warning", job="c", topic="t", group="g"}', value: 1}
  - name: a plain service in trouble
    interval: 1m
    input_series:
      - {series: 'synod_leader{job="c", instance="a"}', values: 0x20}
      - {series: 'synod_committed_index{job="c", instance="a"}', values: 7x20}
      - {series: 'synod_uncommitted_entries{job="c", instance="a"}', values: 2x20}
      - {series: 'synod_ready{job="c", instance="a"}', values: 0x20}
      - {series: 'synod_state_diverged_index{job="c", instance="a"}', values: 5x20}
      - {series: 'synod_disk_full{job="c", instance="a"}', values: 1x20}
      - {series: 'synod_over_quota{job="c", instance="a"}', values: 1x20}
      - {series: 'synod_log_full{job="c", instance="a"}', values: 1x20}
      - {series: 'synod_sealed{job="c", instance="a"}', values: 1x20}
      - {series: 'synod_snapshots_failed_total{job="c", instance="a"}', values: 0+1x20}
      - {series: 'synod_certificate_expiry_timestamp_seconds{job="c", instance="a"}', values: 86400x20}
      - {series: 'synod_permissions_last_reload_successful{job="c", instance="a"}', values: 0x20}
      - {series: 'synod_certificates_last_reload_successful{job="c", instance="a"}', values: 0x20}
      - {series: 'synod_users_last_reload_successful{job="c", instance="a"}', values: 0x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodNoLeader", alertstate="firing", severity="critical", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodWritesStalled", alertstate="firing", severity="critical", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodNotReady", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodReplicasDiverged", alertstate="firing", severity="critical", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodSealed", alertstate="firing", severity="critical", job="c"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodDiskFull", alertstate="firing", severity="critical", job="c"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodOverQuota", alertstate="firing", severity="critical", job="c"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodLogFull", alertstate="firing", severity="critical", job="c"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodSnapshotsFail", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodCertificateExpires", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodPermissionsFileInvalid", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodTlsFilesInvalid", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodUsersFileInvalid", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
  - name: a sharded service in trouble
    interval: 1m
    input_series:
      - {series: 'synod_groups_leaderless{job="c", instance="a"}', values: 2x20}
      - {series: 'synod_groups_diverged{job="c", instance="a"}', values: 1x20}
      - {series: 'synod_shards_without_majority{job="c", instance="a"}', values: 2x20}
      - {series: 'synod_moves_blocked{job="c", instance="a"}', values: 1x20}
      - {series: 'synod_shard_uncommitted_entries{job="c", instance="a", shard="1"}', values: 2x20}
      - {series: 'synod_shard_applied_index{job="c", instance="a", shard="0"}', values: 0+9x20}
      - {series: 'synod_shard_applied_index{job="c", instance="a", shard="1"}', values: 7x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodNoLeader", alertstate="firing", severity="critical", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodReplicasDiverged", alertstate="firing", severity="critical", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodShardsWithoutMajority", alertstate="firing", severity="critical", job="c"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodMovesBlocked", alertstate="firing", severity="warning", job="c"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodWritesStalled", alertstate="firing", severity="critical", job="c", instance="a"}', value: 1}
  - name: a target label `node` does not hide the dead member
    interval: 1m
    input_series:
      - {series: 'synod_node_down{job="c", instance="a", node="host-a", exported_node="3"}', values: 1x9}
      - {series: 'synod_node_down{job="c", instance="b", node="host-b", exported_node="3"}', values: 1x9}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodMemberDown", alertstate="firing", severity="warning", job="c", node="3"}', value: 1}
  - name: service discovery removes all targets of one cluster, and replaces that of another
    interval: 1m
    input_series:
      - {series: 'synod_nodes{job="c", instance="a"}', values: 3 stale}
      - {series: 'up{job="c", instance="a"}', values: 1 stale}
      - {series: 'synod_nodes{job="moved", instance="old"}', values: 3 stale}
      - {series: 'up{job="moved", instance="old"}', values: 1 stale}
      - {series: 'up{job="moved", instance="new"}', values: _ 1x1500}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodClusterDown", alertstate="firing", severity="critical", job="c"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25h
        exp_samples: []
  - name: the certificate of synod-etcd for its clients, beside a good one for its peers
    interval: 1m
    input_series:
      - {series: 'synod_certificate_expiry_timestamp_seconds{job="c", instance="a"}', values: 9000000x20}
      - {series: 'synod_certificates_last_reload_successful{job="c", instance="a"}', values: 1x20}
      - {series: 'synod_client_certificate_expiry_timestamp_seconds{job="c", instance="a"}', values: 86400x20}
      - {series: 'synod_client_certificates_last_reload_successful{job="c", instance="a"}', values: 0x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="SynodCertificateExpires", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
          - {labels: 'ALERTS{alertname="SynodTlsFilesInvalid", alertstate="firing", severity="warning", job="c", instance="a"}', value: 1}
