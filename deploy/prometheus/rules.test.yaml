# Unit tests of rules.yaml: promtool test rules rules.test.yaml
rule_files: [rules.yaml]
evaluation_interval: 1m

tests:
  - name: a node is killed, later a second one, then both return
    interval: 30s
    input_series:
      - {series: 'up{job="guardian", instance="a"}', values: 1x80}
      - {series: 'up{job="guardian", instance="b"}', values: 1x9 0x49 1x20}
      - {series: 'up{job="guardian", instance="c"}', values: 1x29 0x29 1x20}
      - {series: 'guardian_raft_has_leader{job="guardian", instance="a"}', values: 1x30 0x28 1x20}
      - {series: 'guardian_raft_has_leader{job="guardian", instance="b"}', values: 1x9 stale _x48 1x20}
      - {series: 'guardian_raft_has_leader{job="guardian", instance="c"}', values: 1x29 stale _x28 1x20}
      - {series: 'guardian_raft_peer_lag_entries{job="guardian", instance="a", peer="b"}', values: 0x80}
      - {series: 'guardian_raft_peer_lag_entries{job="guardian", instance="a", peer="c"}', values: 0x80}
      - {series: 'guardian_raft_peer_round_trip_seconds_count{job="guardian", instance="a", peer="b"}', values: 0+300x9 2700x49 2700+300x20}
      - {series: 'guardian_raft_peer_round_trip_seconds_count{job="guardian", instance="a", peer="c"}', values: 0+300x80}
    alert_rule_test:
      - {eval_time: 4m, alertname: GuardianNodeDown, exp_alerts: []}
      - {eval_time: 4m, alertname: GuardianMemberUnreachable, exp_alerts: []}
      - eval_time: 7m
        alertname: GuardianNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: b}
            exp_annotations:
              summary: b cannot be scraped
              runbook: docs/alerts.md#guardiannodedown
      - eval_time: 10m
        alertname: GuardianMemberUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a, peer: b}
            exp_annotations:
              summary: The leader of guardian gets no response from the member b
              runbook: docs/alerts.md#guardianmemberunreachable
      - {eval_time: 10m, alertname: GuardianNoLeader, exp_alerts: []}
      - eval_time: 20m
        alertname: GuardianNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian}
            exp_annotations:
              summary: "guardian has no leader: writes and linearizable reads fail"
              runbook: docs/alerts.md#guardiannoleader
      - {eval_time: 35m, alertname: GuardianNoLeader, exp_alerts: []}
      - {eval_time: 35m, alertname: GuardianNodeDown, exp_alerts: []}
      - {eval_time: 35m, alertname: GuardianMemberUnreachable, exp_alerts: []}

  - name: an older copy of a member's folder is put back
    interval: 1m
    input_series:
      - {series: 'guardian_raft_log_regressions_total{job="guardian", instance="a"}', values: 0x9 1x80}
      - {series: 'guardian_raft_log_regressions_total{job="guardian", instance="b"}', values: 0x90}
    alert_rule_test:
      - {eval_time: 9m, alertname: GuardianLogWentBackwards, exp_alerts: []}
      - eval_time: 11m
        alertname: GuardianLogWentBackwards
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: "A member of guardian has lost acknowledged log entries: the log of a names it"
              runbook: docs/alerts.md#guardianlogwentbackwards
      - {eval_time: 75m, alertname: GuardianLogWentBackwards, exp_alerts: []}

  - name: the whole cluster is gone
    interval: 30s
    input_series:
      - {series: 'up{job="guardian", instance="a"}', values: 0x10}
    alert_rule_test:
      - eval_time: 2m
        alertname: GuardianNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian}
            exp_annotations:
              summary: "guardian has no leader: writes and linearizable reads fail"
              runbook: docs/alerts.md#guardiannoleader

  - name: one node is cut off from the others
    interval: 30s
    input_series:
      - {series: 'guardian_raft_has_leader{job="guardian", instance="a"}', values: 1x20}
      - {series: 'guardian_raft_has_leader{job="guardian", instance="b"}', values: 0x10 1x10}
    alert_rule_test:
      - eval_time: 3m
        alertname: GuardianNodeWithoutLeader
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: b}
            exp_annotations:
              summary: b knows no leader, but other nodes do
              runbook: docs/alerts.md#guardiannodewithoutleader
      - {eval_time: 8m, alertname: GuardianNodeWithoutLeader, exp_alerts: []}

  - name: a member cannot keep up, and the leader changes often
    interval: 1m
    input_series:
      - {series: 'guardian_raft_peer_lag_entries{job="guardian", instance="a", peer="b"}', values: 5000x20}
      - {series: 'guardian_raft_peer_lag_entries{job="guardian", instance="a", peer="c"}', values: 10x20}
      - {series: 'guardian_raft_leader_changes_total{job="guardian", instance="a"}', values: 1x10 2+1x40}
      - {series: 'process_start_time_seconds{job="guardian", instance="a"}', values: 1x10 2x5 3x5 4x5}
      - {series: 'process_start_time_seconds{job="guardian", instance="b"}', values: 1x10 2x15}
    alert_rule_test:
      - eval_time: 10m
        alertname: GuardianMemberBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a, peer: b}
            exp_annotations:
              summary: The member b of guardian lacks 5000 log entries
              runbook: docs/alerts.md#guardianmemberbehind
      - {eval_time: 10m, alertname: GuardianLeaderUnstable, exp_alerts: []}
      - eval_time: 40m
        alertname: GuardianLeaderUnstable
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: The leader of guardian changed 30 times within 30 minutes
              runbook: docs/alerts.md#guardianleaderunstable
      - eval_time: 25m
        alertname: GuardianRestarting
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: a restarted 3 times within 30 minutes
              runbook: docs/alerts.md#guardianrestarting

  - name: an upgrade stops halfway
    interval: 4m
    input_series:
      - {series: 'guardian_build_info{job="guardian", instance="a", version="1.0.0", commit="x"}', values: 1x100}
      - {series: 'guardian_build_info{job="guardian", instance="b", version="1.1.0", commit="y"}', values: 1x100}
    alert_rule_test:
      - {eval_time: 5h, alertname: GuardianVersionsDiffer, exp_alerts: []}
      - eval_time: 6h10m
        alertname: GuardianVersionsDiffer
        exp_alerts:
          - exp_labels: {severity: info, job: guardian}
            exp_annotations:
              summary: The nodes of guardian run 2 different builds
              runbook: docs/alerts.md#guardianversionsdiffer

  - name: requests fail, first one, then many, and probes always
    interval: 1m
    input_series:
      - {series: 'guardian_http_requests_total{job="guardian", instance="a", route="/api/v1/projects", status="200"}', values: 0+60x60}
      - {series: 'guardian_http_requests_total{job="guardian", instance="a", route="/api/v1/projects", status="503"}', values: 0x5 5x25 5+6x30}
      - {series: 'guardian_http_requests_total{job="guardian", instance="a", route="/readyz", status="503"}', values: 0+60x60}
    alert_rule_test:
      - {eval_time: 8m, alertname: GuardianErrors, exp_alerts: []}
      - {eval_time: 25m, alertname: GuardianErrors, exp_alerts: []}
      - eval_time: 55m
        alertname: GuardianErrors
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian}
            exp_annotations:
              summary: 9.091% of the requests to guardian fail
              runbook: docs/alerts.md#guardianerrors

  - name: writes, reads and flushes are slow
    interval: 1m
    input_series:
      - {series: 'guardian_raft_proposal_duration_seconds_bucket{job="guardian", instance="a", le="0.5"}', values: 0+50x30}
      - {series: 'guardian_raft_proposal_duration_seconds_bucket{job="guardian", instance="a", le="1"}', values: 0+100x30}
      - {series: 'guardian_raft_proposal_duration_seconds_bucket{job="guardian", instance="a", le="+Inf"}', values: 0+100x30}
      - {series: 'guardian_raft_read_barrier_duration_seconds_bucket{job="guardian", instance="a", le="0.5"}', values: 0+50x30}
      - {series: 'guardian_raft_read_barrier_duration_seconds_bucket{job="guardian", instance="a", le="1"}', values: 0+100x30}
      - {series: 'guardian_raft_read_barrier_duration_seconds_bucket{job="guardian", instance="a", le="+Inf"}', values: 0+100x30}
      - {series: 'guardian_raft_log_flush_duration_seconds_bucket{job="guardian", instance="a", le="0.1"}', values: 0+50x30}
      - {series: 'guardian_raft_log_flush_duration_seconds_bucket{job="guardian", instance="a", le="0.5"}', values: 0+100x30}
      - {series: 'guardian_raft_log_flush_duration_seconds_bucket{job="guardian", instance="a", le="+Inf"}', values: 0+100x30}
      - {series: 'guardian_raft_log_flush_duration_seconds_bucket{job="guardian", instance="b", le="0.1"}', values: 0+100x30}
      - {series: 'guardian_raft_log_flush_duration_seconds_bucket{job="guardian", instance="b", le="+Inf"}', values: 0+100x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: GuardianWritesSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: One in 100 writes to guardian takes longer than 990ms
              runbook: docs/alerts.md#guardianwritesslow
      - eval_time: 20m
        alertname: GuardianReadsSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: One in 100 linearizable reads of guardian waits longer than 990ms
              runbook: docs/alerts.md#guardianreadsslow
      - eval_time: 20m
        alertname: GuardianDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: One in 100 flushes of a takes longer than 492ms
              runbook: docs/alerts.md#guardiandiskslow

  - name: limits are reached
    interval: 1m
    input_series:
      - {series: 'guardian_http_refusals_total{job="guardian", instance="a", code="overloaded", limit="imports"}', values: 0+60x30}
      - {series: 'guardian_http_refusals_total{job="guardian", instance="a", code="rate_limited", limit="read"}', values: 0+60x30}
      - {series: 'process_open_fds{job="guardian", instance="a"}', values: 900x30}
      - {series: 'process_max_fds{job="guardian", instance="a"}', values: 1000x30}
      - {series: 'guardian_db_connections_in_use{job="guardian", instance="a"}', values: 10x30}
      - {series: 'guardian_db_connections_max{job="guardian", instance="a"}', values: 10x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: GuardianOverloaded
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, limit: imports}
            exp_annotations:
              summary: guardian refuses 1 requests per second at the limit 'imports'
              runbook: docs/alerts.md#guardianoverloaded
      - eval_time: 10m
        alertname: GuardianFileDescriptors
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: a uses 90% of its file descriptors
              runbook: docs/alerts.md#guardianfiledescriptors
      - eval_time: 10m
        alertname: GuardianDatabaseConnections
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: a uses all 10 connections to the identity database
              runbook: docs/alerts.md#guardiandatabaseconnections

  - name: a disk fills up, is full, and has space again
    interval: 2m
    input_series:
      - {series: 'guardian_disk_free_bytes{job="guardian", instance="a"}', values: 300-1x290 400x20}
      - {series: 'guardian_disk_free_bytes{job="guardian", instance="b"}', values: 1000x310}
      - {series: 'guardian_disk_limit_bytes{job="guardian", instance="a"}', values: 10x310}
      - {series: 'guardian_disk_limit_bytes{job="guardian", instance="b"}', values: 10x310}
      - {series: 'guardian_disk_low{job="guardian", instance="a"}', values: 0x289 1x5 0x20}
      - {series: 'guardian_disk_low{job="guardian", instance="b"}', values: 0x310}
      - {series: 'guardian_checkpoint_backlog_bytes{job="guardian", instance="a"}', values: 67108864x10 0x300}
      - {series: 'guardian_checkpoint_backlog_bytes{job="guardian", instance="b"}', values: 1000x310}
    alert_rule_test:
      - eval_time: 8h
        alertname: GuardianDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: The disk of a will be full within a day
              runbook: docs/alerts.md#guardiandiskfillsup
      - {eval_time: 8h, alertname: GuardianDiskFull, exp_alerts: []}
      - eval_time: 9h45m
        alertname: GuardianDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian, instance: a}
            exp_annotations:
              summary: "The disk of a is full: the cluster refuses changes that need space"
              runbook: docs/alerts.md#guardiandiskfull
      - {eval_time: 10h, alertname: GuardianDiskFull, exp_alerts: []}
      - eval_time: 10m
        alertname: GuardianCheckpointsBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: a has 64MiB of changes that are not in its state file
              runbook: docs/alerts.md#guardiancheckpointsbehind

  - name: certificates and API keys expire
    interval: 2m
    input_series:
      # The peer certificate expires 14 days and 30 minutes after the start, the http certificate 2 days and 30 minutes
      # after it. Both are renewed after 100 minutes.
      - {series: 'guardian_certificate_not_after_seconds{job="guardian", instance="a", certificate="peer"}', values: 1211400x49 9999999x50}
      - {series: 'guardian_certificate_not_after_seconds{job="guardian", instance="a", certificate="http"}', values: 174600x49 9999999x50}
      - {series: 'guardian_api_keys_expiring{job="guardian", instance="a"}', values: 0x10 2x90}
    alert_rule_test:
      - eval_time: 20m
        alertname: GuardianCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a, certificate: http}
            exp_annotations:
              summary: The http certificate of a expires in 2d 0h 10m 0s
              runbook: docs/alerts.md#guardiancertificateexpires
      - eval_time: 1h
        alertname: GuardianCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a, certificate: peer}
            exp_annotations:
              summary: The peer certificate of a expires in 13d 23h 30m 0s
              runbook: docs/alerts.md#guardiancertificateexpires
          - exp_labels: {severity: warning, job: guardian, instance: a, certificate: http}
            exp_annotations:
              summary: The http certificate of a expires in 1d 23h 30m 0s
              runbook: docs/alerts.md#guardiancertificateexpires
          - exp_labels: {severity: critical, job: guardian, instance: a, certificate: http}
            exp_annotations:
              summary: The http certificate of a expires in 1d 23h 30m 0s
              runbook: docs/alerts.md#guardiancertificateexpires
      - {eval_time: 3h, alertname: GuardianCertificateExpires, exp_alerts: []}
      - {eval_time: 20m, alertname: GuardianApiKeysExpire, exp_alerts: []}
      - eval_time: 2h
        alertname: GuardianApiKeysExpire
        exp_alerts:
          - exp_labels: {severity: info, job: guardian}
            exp_annotations:
              summary: 2 API keys of guardian expire within 14 days
              runbook: docs/alerts.md#guardianapikeysexpire

  - name: sign-ins and handshakes look like an attack
    interval: 1m
    input_series:
      - {series: 'guardian_identity_events_total{job="guardian", instance="a", event="suspicious"}', values: 0x5 1x30}
      - {series: 'guardian_identity_events_total{job="guardian", instance="a", event="refresh_reused"}', values: 0x35}
      - {series: 'guardian_peer_handshakes_failed_total{job="guardian", instance="a"}', values: 0+1x35}
    alert_rule_test:
      - eval_time: 10m
        alertname: GuardianSuspiciousSignIns
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, event: suspicious}
            exp_annotations:
              summary: guardian reports suspicious
              runbook: docs/alerts.md#guardiansuspicioussignins
      - {eval_time: 30m, alertname: GuardianSuspiciousSignIns, exp_alerts: []}
      - eval_time: 20m
        alertname: GuardianPeerHandshakesFail
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: Connections to the peer port of a fail their TLS handshake
              runbook: docs/alerts.md#guardianpeerhandshakesfail

  - name: older identity databases are restored, one with users to confirm and one without
    interval: 1m
    input_series:
      - {series: 'guardian_users_locked{job="guardian", instance="a"}', values: 0x9 2x80 0x20}
      - {series: 'guardian_identity_older_timestamp_seconds{job="guardian", instance="a"}', values: 0x9 600x101}
      - {series: 'guardian_users_locked{job="guardian-2", instance="b"}', values: 0x111}
      - {series: 'guardian_identity_older_timestamp_seconds{job="guardian-2", instance="b"}', values: 0x9 600x101}
    alert_rule_test:
      - {eval_time: 8m, alertname: GuardianIdentityDatabaseOlder, exp_alerts: []}
      - eval_time: 15m
        alertname: GuardianIdentityDatabaseOlder
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian}
            exp_annotations:
              summary: "The identity database of guardian has lost changes: check the locked users"
              runbook: docs/alerts.md#guardianidentitydatabaseolder
          - exp_labels: {severity: critical, job: guardian-2}
            exp_annotations:
              summary: "The identity database of guardian-2 has lost changes: check the locked users"
              runbook: docs/alerts.md#guardianidentitydatabaseolder
      - eval_time: 80m
        alertname: GuardianIdentityDatabaseOlder
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian}
            exp_annotations:
              summary: "The identity database of guardian has lost changes: check the locked users"
              runbook: docs/alerts.md#guardianidentitydatabaseolder
      - {eval_time: 100m, alertname: GuardianIdentityDatabaseOlder, exp_alerts: []}

  - name: the identity database is unavailable, then the audit catches up slowly
    interval: 1m
    input_series:
      - {series: 'guardian_identity_available{job="guardian", instance="a"}', values: 0x10 1x30}
      - {series: 'guardian_audit_lag_revisions{job="guardian", instance="a"}', values: 5000x40}
      - {series: 'guardian_audit_dropped_total{job="guardian", instance="a"}', values: 0x5 7x35}
    alert_rule_test:
      - eval_time: 3m
        alertname: GuardianIdentityUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian, instance: a}
            exp_annotations:
              summary: "a cannot use the identity database: users cannot sign in"
              runbook: docs/alerts.md#guardianidentityunavailable
      - {eval_time: 12m, alertname: GuardianIdentityUnavailable, exp_alerts: []}
      - {eval_time: 20m, alertname: GuardianAuditBehind, exp_alerts: []}
      - eval_time: 30m
        alertname: GuardianAuditBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: 5000 changes of guardian are not in the audit yet
              runbook: docs/alerts.md#guardianauditbehind
      - eval_time: 10m
        alertname: GuardianAuditLost
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: a lost audit records of refused requests
              runbook: docs/alerts.md#guardianauditlost

  - name: the audit stops, and is resumed
    interval: 1m
    input_series:
      - {series: 'guardian_audit_stopped{job="guardian", instance="a"}', values: 0x1 1x7 0x10}
    alert_rule_test:
      - {eval_time: 2m, alertname: GuardianAuditStopped, exp_alerts: []}
      - eval_time: 5m
        alertname: GuardianAuditStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian}
            exp_annotations:
              summary: "The changes of guardian do not reach the audit: another cluster has used its database"
              runbook: docs/alerts.md#guardianauditstopped
      - {eval_time: 12m, alertname: GuardianAuditStopped, exp_alerts: []}

  - name: an audit chain is not pruned, another has no retention, and the audit has gaps
    interval: 5m
    input_series:
      - {series: 'guardian_audit_chain_age_seconds{job="guardian", instance="a"}', values: 200000+300x160}
      - {series: 'guardian_audit_chain_retention_seconds{job="guardian", instance="a"}', values: 86400x160}
      - {series: 'guardian_audit_chain_age_seconds{job="other", instance="b"}', values: 200000+300x160}
      - {series: 'guardian_audit_chain_retention_seconds{job="other", instance="b"}', values: 0x160}
      - {series: 'guardian_audit_gaps_total{job="guardian", instance="a"}', values: 0x20 1x140}
      - {series: 'guardian_audit_gaps_total{job="other", instance="b"}', values: _x20 1x140}
    alert_rule_test:
      - {eval_time: 11h, alertname: GuardianAuditChainNotPruned, exp_alerts: []}
      - eval_time: 13h
        alertname: GuardianAuditChainNotPruned
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: The audit chain of guardian has entries that expired more than a day ago
              runbook: docs/alerts.md#guardianauditchainnotpruned
      - eval_time: 2h
        alertname: GuardianAuditGap
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: a}
            exp_annotations:
              summary: a found that the identity database lacks pruned audit entries
              runbook: docs/alerts.md#guardianauditgap
          - exp_labels: {severity: warning, job: other, instance: b}
            exp_annotations:
              summary: b found that the identity database lacks pruned audit entries
              runbook: docs/alerts.md#guardianauditgap
      - {eval_time: 4h, alertname: GuardianAuditGap, exp_alerts: []}

  - name: the leader cannot write backups, and another cluster has no schedule
    interval: 4m
    input_series:
      - {series: 'guardian_backup_interval_seconds{job="guardian", instance="a"}', values: 3600x95}
      - {series: 'guardian_backup_interval_seconds{job="guardian", instance="b"}', values: 3600x95}
      - {series: 'guardian_backup_last_success_timestamp_seconds{job="guardian", instance="a"}', values: 0x95}
      - {series: 'guardian_backup_last_success_timestamp_seconds{job="guardian", instance="b"}', values: 3600x75 21600x20}
      - {series: 'guardian_backup_interval_seconds{job="guardian-test", instance="a"}', values: 0x95}
      - {series: 'guardian_backup_last_success_timestamp_seconds{job="guardian-test", instance="a"}', values: 0x95}
    alert_rule_test:
      - {eval_time: 2h50m, alertname: GuardianBackupOverdue, exp_alerts: []}
      - eval_time: 4h
        alertname: GuardianBackupOverdue
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has had no backup for two intervals of its schedule
              runbook: docs/alerts.md#guardianbackupoverdue
      - {eval_time: 6h, alertname: GuardianBackupOverdue, exp_alerts: []}

  - name: backups of another incarnation are moved away
    interval: 1m
    input_series:
      - {series: 'guardian_backup_foreign_files{job="guardian", instance="a"}', values: 7x20 0x10}
    alert_rule_test:
      - eval_time: 16m
        alertname: GuardianBackupsMixed
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian shares its backup.dir with another incarnation
              runbook: docs/alerts.md#guardianbackupsmixed
      - {eval_time: 22m, alertname: GuardianBackupsMixed, exp_alerts: []}

  - name: the leader cannot write increments for a while, and another cluster writes none
    interval: 1m
    input_series:
      - {series: 'guardian_backup_increment_interval_seconds{job="guardian", instance="a"}', values: 5x30}
      - {series: 'guardian_backup_recovery_point_timestamp_seconds{job="guardian", instance="a"}', values: 0+60x9 540x9 1200+60x10}
      - {series: 'guardian_backup_increment_interval_seconds{job="guardian-test", instance="a"}', values: 0x30}
      - {series: 'guardian_backup_recovery_point_timestamp_seconds{job="guardian-test", instance="a"}', values: 0x30}
    alert_rule_test:
      - {eval_time: 14m, alertname: GuardianRecoveryPointOld, exp_alerts: []}
      - eval_time: 19m
        alertname: GuardianRecoveryPointOld
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has not backed up the changes of the last 10m 0s
              runbook: docs/alerts.md#guardianrecoverypointold
      - {eval_time: 21m, alertname: GuardianRecoveryPointOld, exp_alerts: []}

  - name: a maintenance does not end
    interval: 4m
    input_series:
      - {series: 'guardian_read_only{job="guardian", instance="a"}', values: 0x2 1x22 0x20}
    alert_rule_test:
      - {eval_time: 1h, alertname: GuardianReadOnly, exp_alerts: []}
      - eval_time: 1h30m
        alertname: GuardianReadOnly
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: "guardian has refused all changes for an hour: it is read-only"
              runbook: docs/alerts.md#guardianreadonly
      - {eval_time: 2h30m, alertname: GuardianReadOnly, exp_alerts: []}

  - name: an emergency change is acknowledged, and a webhook fails until it is disabled
    interval: 4m
    input_series:
      - {series: 'guardian_alerts_open{job="guardian", instance="a", kind="emergency"}', values: 0x2 1x2 0x40}
      - {series: 'guardian_alerts_open{job="guardian", instance="b", kind="emergency"}', values: 0x2 1x2 0x40}
      - {series: 'guardian_alerts_open{job="guardian", instance="a", kind="webhook"}', values: 0x24 1x5 0x15}
      - {series: 'guardian_webhooks{job="guardian", instance="a", state="failing"}', values: 0x2 1x21 0x20}
      - {series: 'guardian_webhooks{job="guardian", instance="a", state="enabled"}', values: 3x45}
    alert_rule_test:
      - {eval_time: 8m, alertname: GuardianEmergencyChange, exp_alerts: []}
      - eval_time: 16m
        alertname: GuardianEmergencyChange
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has emergency changes that nobody has acknowledged
              runbook: docs/alerts.md#guardianemergencychange
      - {eval_time: 16m, alertname: GuardianWebhookDisabled, exp_alerts: []}
      - {eval_time: 1h, alertname: GuardianWebhookFailing, exp_alerts: []}
      - eval_time: 1h30m
        alertname: GuardianWebhookFailing
        exp_alerts:
          - exp_labels: {severity: info, job: guardian}
            exp_annotations:
              summary: guardian has had failing webhooks for an hour
              runbook: docs/alerts.md#guardianwebhookfailing
      - eval_time: 1h50m
        alertname: GuardianWebhookDisabled
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has disabled webhooks, which receive no events
              runbook: docs/alerts.md#guardianwebhookdisabled
      - {eval_time: 1h50m, alertname: GuardianEmergencyChange, exp_alerts: []}
      - {eval_time: 1h50m, alertname: GuardianWebhookFailing, exp_alerts: []}
      - {eval_time: 2h30m, alertname: GuardianWebhookDisabled, exp_alerts: []}

  - name: the endpoint of the security webhook is down for a quarter of an hour
    interval: 1m
    input_series:
      - {series: 'guardian_job_failing{job="guardian", instance="a", name="security-webhook"}', values: 1x15 0x5}
    alert_rule_test:
      - {eval_time: 5m, alertname: GuardianSecurityWebhookFailing, exp_alerts: []}
      - eval_time: 12m
        alertname: GuardianSecurityWebhookFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian cannot deliver its security events
              runbook: docs/alerts.md#guardiansecuritywebhookfailing
      - {eval_time: 18m, alertname: GuardianSecurityWebhookFailing, exp_alerts: []}

  - name: the endpoint of the security webhook refuses one event
    interval: 1m
    input_series:
      - {series: 'guardian_identity_events_total{job="guardian", instance="a", event="undelivered"}', values: 0x5 1x70}
    alert_rule_test:
      - {eval_time: 5m, alertname: GuardianSecurityEventUndelivered, exp_alerts: []}
      - eval_time: 8m
        alertname: GuardianSecurityEventUndelivered
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian passed over security events that the endpoint refuses
              runbook: docs/alerts.md#guardiansecurityeventundelivered
      - {eval_time: 70m, alertname: GuardianSecurityEventUndelivered, exp_alerts: []}

  - name: a guard undoes a change, another fails to, and a rollout stays paused
    interval: 1m
    input_series:
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="change_undone"}'
        values: 0x1 1x7 0x30
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="undo_failed"}'
        values: 0x11 1x7 0x20
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="rollout_paused"}'
        values: 0x21 1x7 0x10
    alert_rule_test:
      - eval_time: 8m
        alertname: GuardianChangeUndone
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has changes that were undone after their rollout
              runbook: docs/alerts.md#guardianchangeundone
      - {eval_time: 12m, alertname: GuardianChangeUndone, exp_alerts: []}
      - eval_time: 18m
        alertname: GuardianUndoFailed
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian}
            exp_annotations:
              summary: guardian has a harmful change that its guard could not undo
              runbook: docs/alerts.md#guardianundofailed
      - {eval_time: 22m, alertname: GuardianUndoFailed, exp_alerts: []}
      - eval_time: 28m
        alertname: GuardianRolloutPaused
        exp_alerts:
          - exp_labels: {severity: info, job: guardian}
            exp_annotations:
              summary: guardian has rollouts that have been paused for a day
              runbook: docs/alerts.md#guardianrolloutpaused
      - {eval_time: 32m, alertname: GuardianRolloutPaused, exp_alerts: []}

  - name: a project has the alert harm_after_change
    interval: 1m
    input_series:
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="harm_after_change"}'
        values: 0x1 1x7 0x10
    alert_rule_test:
      - eval_time: 8m
        alertname: GuardianHarmAfterChange
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian}
            exp_annotations:
              summary: guardian has services that fail after a change
              runbook: docs/alerts.md#guardianharmafterchange
      - {eval_time: 12m, alertname: GuardianHarmAfterChange, exp_alerts: []}

  - name: a project has the alert shared_failure
    interval: 1m
    input_series:
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="shared_failure"}'
        values: 0x1 1x7 0x10
    alert_rule_test:
      - eval_time: 8m
        alertname: GuardianSharedFailure
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has a rollout during which the stable instances fail too
              runbook: docs/alerts.md#guardiansharedfailure
      - {eval_time: 12m, alertname: GuardianSharedFailure, exp_alerts: []}

  - name: a project has the alert untested_guard
    interval: 1m
    input_series:
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="untested_guard"}'
        values: 0x1 1x7 0x10
    alert_rule_test:
      - eval_time: 8m
        alertname: GuardianUntestedGuard
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has a change whose readers have had no work since its guard
              runbook: docs/alerts.md#guardianuntestedguard
      - {eval_time: 12m, alertname: GuardianUntestedGuard, exp_alerts: []}

  - name: a project has the alert guard_crash
    interval: 1m
    input_series:
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="guard_crash"}'
        values: 0x1 1x7 0x10
    alert_rule_test:
      - eval_time: 8m
        alertname: GuardianGuardCrash
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has a change during whose guard an instance has crashed
              runbook: docs/alerts.md#guardianguardcrash
      - {eval_time: 12m, alertname: GuardianGuardCrash, exp_alerts: []}

  - name: a scheduled change cannot be applied
    interval: 1m
    input_series:
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="schedule_missed"}'
        values: 0x1 1x7 0x10
    alert_rule_test:
      - eval_time: 8m
        alertname: GuardianScheduleMissed
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has scheduled changes that cannot be applied
              runbook: docs/alerts.md#guardianschedulemissed
      - {eval_time: 12m, alertname: GuardianScheduleMissed, exp_alerts: []}

  - name: each alert of the fleet is open for eight minutes, one after the other
    interval: 1m
    input_series:
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="rollout_aborted"}'
        values: 0x1 1x7 0x60
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="instances_rejecting"}'
        values: 0x11 1x7 0x50
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="instances_lost"}'
        values: 0x21 1x7 0x40
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="instances_behind"}'
        values: 0x31 1x7 0x30
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="contract_suspended"}'
        values: 0x41 1x7 0x20
      - series: 'guardian_alerts_open{job="guardian", instance="a", kind="join_token_reused"}'
        values: 0x51 1x7 0x10
    alert_rule_test:
      - {eval_time: 1m, alertname: GuardianRolloutAborted, exp_alerts: []}
      - eval_time: 8m
        alertname: GuardianRolloutAborted
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has aborted rollouts that nobody has acknowledged
              runbook: docs/alerts.md#guardianrolloutaborted
      - {eval_time: 11m, alertname: GuardianRolloutAborted, exp_alerts: []}
      - {eval_time: 13m, alertname: GuardianInstancesRejecting, exp_alerts: []}
      - eval_time: 18m
        alertname: GuardianInstancesRejecting
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has instances that reject a config
              runbook: docs/alerts.md#guardianinstancesrejecting
      - {eval_time: 21m, alertname: GuardianInstancesRejecting, exp_alerts: []}
      - {eval_time: 23m, alertname: GuardianInstancesLost, exp_alerts: []}
      - eval_time: 28m
        alertname: GuardianInstancesLost
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has instances that went silent without reporting a shutdown
              runbook: docs/alerts.md#guardianinstanceslost
      - {eval_time: 31m, alertname: GuardianInstancesLost, exp_alerts: []}
      - {eval_time: 33m, alertname: GuardianInstancesBehind, exp_alerts: []}
      - eval_time: 38m
        alertname: GuardianInstancesBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has instances that do not apply changes
              runbook: docs/alerts.md#guardianinstancesbehind
      - {eval_time: 41m, alertname: GuardianInstancesBehind, exp_alerts: []}
      - {eval_time: 41m, alertname: GuardianContractSuspended, exp_alerts: []}
      - eval_time: 48m
        alertname: GuardianContractSuspended
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian has configs that a consumer cannot read
              runbook: docs/alerts.md#guardiancontractsuspended
      - {eval_time: 51m, alertname: GuardianContractSuspended, exp_alerts: []}
      - {eval_time: 51m, alertname: GuardianJoinTokenReused, exp_alerts: []}
      - eval_time: 58m
        alertname: GuardianJoinTokenReused
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian}
            exp_annotations:
              summary: guardian refused a join token that was already spent
              runbook: docs/alerts.md#guardianjointokenreused
      - {eval_time: 61m, alertname: GuardianJoinTokenReused, exp_alerts: []}

  - name: one node starts without its root key, one loses it, and one cannot reach it
    interval: 1m
    input_series:
      - {series: 'guardian_secret_seeds{job="guardian", instance="a", state="unavailable"}', values: 2x9 0x5}
      - {series: 'guardian_secret_seeds{job="guardian", instance="b", state="memory_only"}', values: 2x9 0x5}
      - {series: 'guardian_secret_seeds{job="guardian", instance="c", state="open"}', values: 2x15}
      - {series: 'guardian_secret_root_keys{job="guardian", instance="c", state="unusable"}', values: 1x9 0x5}
    alert_rule_test:
      - {eval_time: 1m, alertname: GuardianSecretsUnavailable, exp_alerts: []}
      - eval_time: 3m
        alertname: GuardianSecretsUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, job: guardian, instance: a}
            exp_annotations:
              summary: a cannot serve the secret values of some projects
              runbook: docs/alerts.md#guardiansecretsunavailable
      - {eval_time: 3m, alertname: GuardianRootKeyUnusable, exp_alerts: []}
      - eval_time: 6m
        alertname: GuardianRootKeyUnusable
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: b}
            exp_annotations:
              summary: b cannot use a root key, and may serve no secret values after a restart
              runbook: docs/alerts.md#guardianrootkeyunusable
          - exp_labels: {severity: warning, job: guardian, instance: c}
            exp_annotations:
              summary: c cannot use a root key, and may serve no secret values after a restart
              runbook: docs/alerts.md#guardianrootkeyunusable
      - {eval_time: 11m, alertname: GuardianSecretsUnavailable, exp_alerts: []}
      - {eval_time: 11m, alertname: GuardianRootKeyUnusable, exp_alerts: []}

  - name: a member joins with old secrets, while another differs only during a rolling restart
    interval: 1m
    input_series:
      - {series: 'guardian_job_failing{job="guardian", instance="a", name="compare-keys"}', values: 1x5 0x20}
      - {series: 'guardian_job_failing{job="guardian", instance="d", name="compare-keys"}', values: 1x19 0x5}
      - {series: 'guardian_job_failing{job="guardian", instance="d", name="find-missing-keys"}', values: 1x19 0x5}
    alert_rule_test:
      - {eval_time: 5m, alertname: GuardianMemberKeysDiffer, exp_alerts: []}
      - eval_time: 3m
        alertname: GuardianKeyMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: d}
            exp_annotations:
              summary: d lacks a key that some users need to sign in
              runbook: docs/alerts.md#guardiankeymissing
      - eval_time: 16m
        alertname: GuardianMemberKeysDiffer
        exp_alerts:
          - exp_labels: {severity: warning, job: guardian, instance: d}
            exp_annotations:
              summary: d has other keys than other members
              runbook: docs/alerts.md#guardianmemberkeysdiffer
      - {eval_time: 21m, alertname: GuardianKeyMissing, exp_alerts: []}
      - {eval_time: 21m, alertname: GuardianMemberKeysDiffer, exp_alerts: []}
