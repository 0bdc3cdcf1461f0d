# Recording and alert rules for Prometheus. The name of the scrape job must contain `guardian`, and each cluster needs a
# job of its own. What each alert means, and what to do, is in docs/alerts.md.
groups:
  - name: guardian-recording
    rules:
      - record: job:guardian_http_requests:rate5m
        expr: sum by (job) (rate(guardian_http_requests_total{route=~"/(api|compat|ofrep|v1)/.+"}[5m]))
      - record: job:guardian_http_errors:ratio_rate5m
        expr: >-
          sum by (job) (rate(guardian_http_requests_total{route=~"/(api|compat|ofrep|v1)/.+", status=~"5.."}[5m]))
          / job:guardian_http_requests:rate5m
      - record: job:guardian_raft_proposal_duration_seconds:p99_rate5m
        expr: histogram_quantile(0.99, sum by (job, le) (rate(guardian_raft_proposal_duration_seconds_bucket[5m])))
      - record: job:guardian_raft_read_barrier_duration_seconds:p99_rate5m
        expr: histogram_quantile(0.99, sum by (job, le) (rate(guardian_raft_read_barrier_duration_seconds_bucket[5m])))
      - record: instance:guardian_raft_log_flush_duration_seconds:p99_rate5m
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(guardian_raft_log_flush_duration_seconds_bucket[5m])))

  - name: guardian-cluster
    rules:
      - alert: GuardianNoLeader
        expr: max by (job) (guardian_raft_has_leader) == 0 or max by (job) (up{job=~".*guardian.*"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader: writes and linearizable reads fail"
          runbook: docs/alerts.md#guardiannoleader
      - alert: GuardianNodeDown
        expr: up{job=~".*guardian.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          runbook: docs/alerts.md#guardiannodedown
      - alert: GuardianMemberUnreachable
        expr: >-
          guardian_raft_peer_lag_entries
          unless on (job, instance, peer) rate(guardian_raft_peer_round_trip_seconds_count[2m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.job }} gets no response from the member {{ $labels.peer }}"
          runbook: docs/alerts.md#guardianmemberunreachable
      - alert: GuardianNodeWithoutLeader
        expr: guardian_raft_has_leader == 0 and on (job) max by (job) (guardian_raft_has_leader) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} knows no leader, but other nodes do"
          runbook: docs/alerts.md#guardiannodewithoutleader
      - alert: GuardianMemberBehind
        expr: guardian_raft_peer_lag_entries > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The member {{ $labels.peer }} of {{ $labels.job }} lacks {{ $value }} log entries"
          runbook: docs/alerts.md#guardianmemberbehind
      - alert: GuardianLogWentBackwards
        expr: sum by (job, instance) (increase(guardian_raft_log_regressions_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A member of {{ $labels.job }} has lost acknowledged log entries: the log of {{ $labels.instance }} names it"
          runbook: docs/alerts.md#guardianlogwentbackwards
      - alert: GuardianLeaderUnstable
        expr: max by (job) (increase(guardian_raft_leader_changes_total[30m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.job }} changed {{ $value | humanize }} times within 30 minutes"
          runbook: docs/alerts.md#guardianleaderunstable
      - alert: GuardianRestarting
        expr: changes(process_start_time_seconds{job=~".*guardian.*"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times within 30 minutes"
          runbook: docs/alerts.md#guardianrestarting
      - alert: GuardianVersionsDiffer
        expr: count by (job) (count by (job, version, commit) (guardian_build_info)) > 1
        for: 6h
        labels: {severity: info}
        annotations:
          summary: "The nodes of {{ $labels.job }} run {{ $value }} different builds"
          runbook: docs/alerts.md#guardianversionsdiffer
      - alert: GuardianReadOnly
        expr: max by (job) (guardian_read_only) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has refused all changes for an hour: it is read-only"
          runbook: docs/alerts.md#guardianreadonly

  - name: guardian-requests
    rules:
      - alert: GuardianErrors
        # `for` exceeds the range of the ratio, so that a single error on a quiet cluster does not fire the alert.
        expr: job:guardian_http_errors:ratio_rate5m > 0.01
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail"
          runbook: docs/alerts.md#guardianerrors
      - alert: GuardianWritesSlow
        expr: job:guardian_raft_proposal_duration_seconds:p99_rate5m > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in 100 writes to {{ $labels.job }} takes longer than {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#guardianwritesslow
      - alert: GuardianReadsSlow
        expr: job:guardian_raft_read_barrier_duration_seconds:p99_rate5m > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in 100 linearizable reads of {{ $labels.job }} waits longer than {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#guardianreadsslow
      - alert: GuardianOverloaded
        expr: >-
          sum by (job, limit) (rate(guardian_http_refusals_total{code=~"overloaded|schema_checks_busy|too_many_watchers"}[5m]))
          > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} refuses {{ $value | humanize }} requests per second at the limit '{{ $labels.limit }}'"
          runbook: docs/alerts.md#guardianoverloaded
      - alert: GuardianFileDescriptors
        expr: process_open_fds{job=~".*guardian.*"} / process_max_fds{job=~".*guardian.*"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          runbook: docs/alerts.md#guardianfiledescriptors

  - name: guardian-storage
    rules:
      - alert: GuardianDiskFull
        expr: guardian_disk_low == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: the cluster refuses changes that need space"
          runbook: docs/alerts.md#guardiandiskfull
      - alert: GuardianDiskFillsUp
        expr: >-
          predict_linear(guardian_disk_free_bytes[6h], 24 * 3600) < guardian_disk_limit_bytes
          and guardian_disk_low == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day"
          runbook: docs/alerts.md#guardiandiskfillsup
      - alert: GuardianDiskSlow
        expr: instance:guardian_raft_log_flush_duration_seconds:p99_rate5m > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in 100 flushes of {{ $labels.instance }} takes longer than {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#guardiandiskslow
      - alert: GuardianCheckpointsBehind
        expr: guardian_checkpoint_backlog_bytes > 48 * 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of changes that are not in its state file"
          runbook: docs/alerts.md#guardiancheckpointsbehind
      - alert: GuardianBackupOverdue
        expr: >-
          time() - max by (job) (guardian_backup_last_success_timestamp_seconds)
          > 2 * max by (job) (guardian_backup_interval_seconds > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has had no backup for two intervals of its schedule"
          runbook: docs/alerts.md#guardianbackupoverdue
      - alert: GuardianBackupsMixed
        expr: max by (job) (guardian_backup_foreign_files) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} shares its backup.dir with another incarnation"
          runbook: docs/alerts.md#guardianbackupsmixed
      - alert: GuardianRecoveryPointOld
        expr: >-
          time() - max by (job) (guardian_backup_recovery_point_timestamp_seconds)
          > 60 + 3 * max by (job) (guardian_backup_increment_interval_seconds > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has not backed up the changes of the last {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#guardianrecoverypointold

  - name: guardian-security
    rules:
      - alert: GuardianCertificateExpires
        expr: guardian_certificate_not_after_seconds - time() < 14 * 24 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#guardiancertificateexpires
      - alert: GuardianCertificateExpires
        expr: guardian_certificate_not_after_seconds - time() < 2 * 24 * 3600
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#guardiancertificateexpires
      - alert: GuardianApiKeysExpire
        expr: max by (job) (guardian_api_keys_expiring) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} API keys of {{ $labels.job }} expire within 14 days"
          runbook: docs/alerts.md#guardianapikeysexpire
      - alert: GuardianSuspiciousSignIns
        expr: sum by (job, event) (increase(guardian_identity_events_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} reports {{ $labels.event }}"
          runbook: docs/alerts.md#guardiansuspicioussignins
      - alert: GuardianPeerHandshakesFail
        expr: rate(guardian_peer_handshakes_failed_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Connections to the peer port of {{ $labels.instance }} fail their TLS handshake"
          runbook: docs/alerts.md#guardianpeerhandshakesfail

  - name: guardian-identity
    rules:
      - alert: GuardianIdentityUnavailable
        expr: guardian_identity_available == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use the identity database: users cannot sign in"
          runbook: docs/alerts.md#guardianidentityunavailable
      - alert: GuardianIdentityDatabaseOlder
        expr: max by (job) (guardian_users_locked) > 0 or time() - max by (job) (guardian_identity_older_timestamp_seconds > 0) < 3600
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The identity database of {{ $labels.job }} has lost changes: check the locked users"
          runbook: docs/alerts.md#guardianidentitydatabaseolder
      - alert: GuardianDatabaseConnections
        expr: guardian_db_connections_in_use >= guardian_db_connections_max
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses all {{ $value }} connections to the identity database"
          runbook: docs/alerts.md#guardiandatabaseconnections
      - alert: GuardianAuditBehind
        expr: max by (job) (guardian_audit_lag_revisions and guardian_identity_available == 1) > 1000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} changes of {{ $labels.job }} are not in the audit yet"
          runbook: docs/alerts.md#guardianauditbehind
      - alert: GuardianAuditStopped
        expr: max by (job) (guardian_audit_stopped) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The changes of {{ $labels.job }} do not reach the audit: another cluster has used its database"
          runbook: docs/alerts.md#guardianauditstopped
      - alert: GuardianAuditChainNotPruned
        expr: min by (job) (guardian_audit_chain_age_seconds - (guardian_audit_chain_retention_seconds > 0)) > 86400
        for: 12h
        labels: {severity: warning}
        annotations:
          summary: "The audit chain of {{ $labels.job }} has entries that expired more than a day ago"
          runbook: docs/alerts.md#guardianauditchainnotpruned
      - alert: GuardianAuditGap
        # The second part finds a gap that a node counted before its first scrape.
        expr: >-
          increase(guardian_audit_gaps_total[1h]) > 0
          or (guardian_audit_gaps_total > 0 unless guardian_audit_gaps_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found that the identity database lacks pruned audit entries"
          runbook: docs/alerts.md#guardianauditgap
      - alert: GuardianAuditLost
        expr: increase(guardian_audit_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost audit records of refused requests"
          runbook: docs/alerts.md#guardianauditlost

  - name: guardian-changes
    rules:
      - alert: GuardianEmergencyChange
        expr: max by (job) (guardian_alerts_open{kind="emergency"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has emergency changes that nobody has acknowledged"
          runbook: docs/alerts.md#guardianemergencychange
      - alert: GuardianWebhookFailing
        expr: max by (job) (guardian_webhooks{state="failing"}) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }} has had failing webhooks for an hour"
          runbook: docs/alerts.md#guardianwebhookfailing
      - alert: GuardianSecurityWebhookFailing
        expr: max by (job) (guardian_job_failing{name="security-webhook"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} cannot deliver its security events"
          runbook: docs/alerts.md#guardiansecuritywebhookfailing
      - alert: GuardianSecurityEventUndelivered
        expr: sum by (job) (increase(guardian_identity_events_total{event="undelivered"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} passed over security events that the endpoint refuses"
          runbook: docs/alerts.md#guardiansecurityeventundelivered
      - alert: GuardianWebhookDisabled
        expr: max by (job) (guardian_alerts_open{kind="webhook"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has disabled webhooks, which receive no events"
          runbook: docs/alerts.md#guardianwebhookdisabled

  - name: guardian-fleet
    rules:
      - alert: GuardianRolloutAborted
        expr: max by (job) (guardian_alerts_open{kind="rollout_aborted"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has aborted rollouts that nobody has acknowledged"
          runbook: docs/alerts.md#guardianrolloutaborted
      - alert: GuardianChangeUndone
        expr: max by (job) (guardian_alerts_open{kind="change_undone"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has changes that were undone after their rollout"
          runbook: docs/alerts.md#guardianchangeundone
      - alert: GuardianUndoFailed
        expr: max by (job) (guardian_alerts_open{kind="undo_failed"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has a harmful change that its guard could not undo"
          runbook: docs/alerts.md#guardianundofailed
      - alert: GuardianHarmAfterChange
        expr: max by (job) (guardian_alerts_open{kind="harm_after_change"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has services that fail after a change"
          runbook: docs/alerts.md#guardianharmafterchange
      - alert: GuardianSharedFailure
        expr: max by (job) (guardian_alerts_open{kind="shared_failure"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has a rollout during which the stable instances fail too"
          runbook: docs/alerts.md#guardiansharedfailure
      - alert: GuardianUntestedGuard
        expr: max by (job) (guardian_alerts_open{kind="untested_guard"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has a change whose readers have had no work since its guard"
          runbook: docs/alerts.md#guardianuntestedguard
      - alert: GuardianGuardCrash
        expr: max by (job) (guardian_alerts_open{kind="guard_crash"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has a change during whose guard an instance has crashed"
          runbook: docs/alerts.md#guardianguardcrash
      - alert: GuardianRolloutPaused
        expr: max by (job) (guardian_alerts_open{kind="rollout_paused"}) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }} has rollouts that have been paused for a day"
          runbook: docs/alerts.md#guardianrolloutpaused
      - alert: GuardianScheduleMissed
        expr: max by (job) (guardian_alerts_open{kind="schedule_missed"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has scheduled changes that cannot be applied"
          runbook: docs/alerts.md#guardianschedulemissed
      - alert: GuardianInstancesRejecting
        expr: max by (job) (guardian_alerts_open{kind="instances_rejecting"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has instances that reject a config"
          runbook: docs/alerts.md#guardianinstancesrejecting
      - alert: GuardianInstancesLost
        expr: max by (job) (guardian_alerts_open{kind="instances_lost"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has instances that went silent without reporting a shutdown"
          runbook: docs/alerts.md#guardianinstanceslost
      - alert: GuardianInstancesBehind
        expr: max by (job) (guardian_alerts_open{kind="instances_behind"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has instances that do not apply changes"
          runbook: docs/alerts.md#guardianinstancesbehind
      - alert: GuardianContractSuspended
        expr: max by (job) (guardian_alerts_open{kind="contract_suspended"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has configs that a consumer cannot read"
          runbook: docs/alerts.md#guardiancontractsuspended
      - alert: GuardianJoinTokenReused
        expr: max by (job) (guardian_alerts_open{kind="join_token_reused"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} refused a join token that was already spent"
          runbook: docs/alerts.md#guardianjointokenreused

  - name: guardian-secrets
    rules:
      - alert: GuardianSecretsUnavailable
        expr: max by (job, instance) (guardian_secret_seeds{state="unavailable"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot serve the secret values of some projects"
          runbook: docs/alerts.md#guardiansecretsunavailable
      - alert: GuardianRootKeyUnusable
        expr: >-
          max by (job, instance) (guardian_secret_seeds{state="memory_only"}) > 0
          or max by (job, instance) (guardian_secret_root_keys{state="unusable"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use a root key, and may serve no secret values after a restart"
          runbook: docs/alerts.md#guardianrootkeyunusable
      - alert: GuardianMemberKeysDiffer
        expr: max by (job, instance) (guardian_job_failing{name="compare-keys"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has other keys than other members"
          runbook: docs/alerts.md#guardianmemberkeysdiffer
      - alert: GuardianKeyMissing
        expr: max by (job, instance) (guardian_job_failing{name="find-missing-keys"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks a key that some users need to sign in"
          runbook: docs/alerts.md#guardiankeymissing
