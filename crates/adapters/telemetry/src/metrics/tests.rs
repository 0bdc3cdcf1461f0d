//! Tests of names, units, and the bound on the number of series.

use super::*;
use crate::{ROUTES_MAX, RaftState, UNMATCHED_ROUTE};
use std::collections::BTreeMap;

fn metrics() -> Metrics {
    Metrics::new("0.1.0", "abc").expect("the metrics are consistent")
}

fn text(metrics: &Metrics) -> String {
    metrics.text().expect("the metrics can be rendered")
}

/// The value of a series; `None` if it is absent.
fn value(metrics: &Metrics, series: &str) -> Option<String> {
    let text = text(metrics);
    let line = text.lines().find_map(|line| line.strip_prefix(&format!("{series} ")));
    line.map(str::to_owned)
}

#[track_caller]
fn check(metrics: &Metrics, series: &str, expected: &str) {
    assert_eq!(value(metrics, series).as_deref(), Some(expected), "{series}");
}

/// Uses every metric once.
fn busy() -> Metrics {
    let metrics = metrics();
    metrics.http_started();
    metrics.http_started();
    metrics.http_finished("PUT", "/v1/projects/{project}", 201, 0.002);
    metrics.http_refused("overloaded", "imports");
    metrics.config_operation("put", "ok");
    metrics.dry_run("import");
    metrics.version_conflict();
    metrics.validation_error();
    metrics.raft(RaftGauges {
        state: RaftState::Leader,
        has_leader: true,
        term: 3,
        proposals_in_flight: 1,
        applied_index: 41,
        committed_index: Some(42),
    });
    metrics.apply(0.0001, 5);
    metrics.peers(&[("b".to_owned(), 7)]);
    metrics.peer_answered("b", 0.001);
    metrics.proposed(0.005);
    metrics.read_confirmed(0.001);
    metrics.log_append(900);
    metrics.log_flush(3, 600, 0.004);
    metrics.snapshot(0.2);
    metrics.snapshot_installed();
    metrics.leader_changed();
    metrics.log_regressed();
    metrics.state(17, 9);
    metrics.read_only(true);
    metrics.audit_chain(12, 60);
    metrics.audit_chain_age(45);
    metrics.audit_gap();
    metrics.api_keys_expiring(2);
    metrics.deleted_configs(4);
    metrics.files(FileSizes { log: 10, state: 20, snapshots: 30 });
    metrics.checkpoint(0.01);
    metrics.checkpoint_backlog(40);
    metrics.cache("schemas", 8, 2);
    metrics.certificate_expires("peer", 1_800_000_000);
    metrics.backups(BackupGauges {
        newest_at: 1_700_000_000,
        complete_up_to: 1_700_000_001,
        interval_seconds: 86_400,
        increment_seconds: 5,
        of_others: 0,
        failures: 1,
    });
    let last_run_at = 1_700_000_000;
    let last_success_at = 1_700_000_001;
    let next_run_at = 0;
    metrics.job(JobGauges {
        name: "backup",
        is_running: true,
        has_failed: false,
        successes: 2,
        failures: 1,
        last_run_at,
        last_success_at,
        next_run_at,
        progress: 7,
    });
    metrics.limit("imports", 1, Some(4), 0);
    metrics.identity(IdentityGauges {
        available: true,
        hashes_running: 1,
        hashes_waiting: 4,
        audit_lag: 5,
        is_audit_stopped: true,
    });
    metrics.database(DatabaseGauges { open: 5, idle: 3, max: 10 });
    metrics.database_query("select", 0.002);
    metrics
}

#[test]
fn recorded_values_are_exported() {
    let metrics = busy();
    let labels = "{method=\"PUT\",route=\"/v1/projects/{project}\",status=\"201\"}";
    check(&metrics, &format!("guardian_http_requests_total{labels}"), "1");
    check(&metrics, "guardian_http_requests_in_flight", "1");
    check(&metrics, "guardian_config_operations_total{operation=\"put\",status=\"ok\"}", "1");
    check(&metrics, "guardian_config_version_conflicts_total", "1");
    check(&metrics, "guardian_config_validation_errors_total", "1");
    check(&metrics, "guardian_http_refusals_total{code=\"overloaded\",limit=\"imports\"}", "1");
    check(&metrics, "guardian_dry_runs_total{operation=\"import\"}", "1");
    check(&metrics, "guardian_raft_state", "2");
    check(&metrics, "guardian_raft_has_leader", "1");
    check(&metrics, "guardian_raft_peer_lag_entries{peer=\"b\"}", "7");
    check(&metrics, "guardian_raft_peer_round_trip_seconds_count{peer=\"b\"}", "1");
    check(&metrics, "guardian_raft_proposal_duration_seconds_count", "1");
    check(&metrics, "guardian_raft_read_barrier_duration_seconds_count", "1");
    check(&metrics, "guardian_raft_log_flush_entries_sum", "3");
    check(&metrics, "guardian_raft_log_unflushed_bytes", "300");
    check(&metrics, "guardian_raft_snapshot_duration_seconds_count", "1");
    check(&metrics, "guardian_raft_snapshots_installed_total", "1");
    check(&metrics, "guardian_raft_term", "3");
    check(&metrics, "guardian_raft_leader_changes_total", "1");
    check(&metrics, "guardian_raft_log_regressions_total", "1");
    check(&metrics, "guardian_raft_applied_index", "41");
    check(&metrics, "guardian_raft_committed_index", "42");
    check(&metrics, "guardian_raft_commits_total", "5");
    check(&metrics, "guardian_raft_snapshots_total", "1");
    check(&metrics, "guardian_raft_apply_duration_seconds_count", "1");
    check(&metrics, "guardian_raft_log_flush_duration_seconds_count", "1");
    check(&metrics, "guardian_raft_proposals_in_flight", "1");
    check(&metrics, "guardian_state_revision", "17");
    check(&metrics, "guardian_state_configs", "9");
    check(&metrics, "guardian_read_only", "1");
    check(&metrics, "guardian_audit_chain_entries", "12");
    check(&metrics, "guardian_audit_chain_retention_seconds", "60");
    check(&metrics, "guardian_audit_chain_age_seconds", "45");
    check(&metrics, "guardian_audit_gaps_total", "1");
    check(&metrics, "guardian_api_keys_expiring", "2");
    check(&metrics, "guardian_state_deleted_configs", "4");
    check(&metrics, "guardian_storage_bytes{part=\"snapshots\"}", "30");
    check(&metrics, "guardian_checkpoint_duration_seconds_count", "1");
    check(&metrics, "guardian_checkpoint_backlog_bytes", "40");
    check(&metrics, "guardian_cache_requests_total{cache=\"schemas\",result=\"hit\"}", "8");
    check(&metrics, "guardian_certificate_not_after_seconds{certificate=\"peer\"}", "1800000000");
    check(&metrics, "guardian_backup_last_success_timestamp_seconds", "1700000000");
    check(&metrics, "guardian_backup_interval_seconds", "86400");
    check(&metrics, "guardian_backup_increment_interval_seconds", "5");
    check(&metrics, "guardian_backup_recovery_point_timestamp_seconds", "1700000001");
    check(&metrics, "guardian_backup_failures_total", "1");
    check(&metrics, "guardian_build_info{commit=\"abc\",version=\"0.1.0\"}", "1");
    check(&metrics, "guardian_identity_available", "1");
    check(&metrics, "guardian_db_connections_open", "5");
    check(&metrics, "guardian_db_connections_in_use", "2");
    check(&metrics, "guardian_db_connections_idle", "3");
    check(&metrics, "guardian_db_query_duration_seconds_count{operation=\"select\"}", "1");
    check(&metrics, "guardian_password_hashes{state=\"waiting\"}", "4");
    check(&metrics, "guardian_audit_lag_revisions", "5");
    check(&metrics, "guardian_audit_stopped", "1");
}

#[test]
fn metric_names_follow_the_prometheus_convention() {
    let metrics = busy();
    metrics.disk(DiskGauges::default());
    let text = text(&metrics);
    let mut names = 0;
    for line in text.lines().filter_map(|line| line.strip_prefix("# TYPE ")) {
        let (name, kind) = line.split_once(' ').expect("a name and a type");
        names += 1;
        let snake =
            name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_');
        assert!(snake && (name.starts_with("guardian_") || name.starts_with("process_")), "{name}");
        assert_eq!(kind == "counter", name.ends_with("_total"), "{name} is a {kind}");
        if kind == "histogram" {
            assert!(name.ends_with("_seconds") || name.ends_with("_entries"), "{name} names its unit");
        }
        for other in ["_ms", "_milliseconds", "_micros", "_kb", "_minutes"] {
            assert!(!name.ends_with(other), "{name} is in a base unit");
        }
        assert!(text.contains(&format!("# HELP {name} ")), "{name} has a help text");
    }
    let declared = metrics.declared();
    assert_eq!(names, declared.len(), "every declared metric is used and appears in the output");
    for metric in declared {
        // These characters would need escaping in OpenMetrics, or in the table of the reference page.
        assert!(!metric.help.contains(['"', '\\', '|']), "{}: {}", metric.name, metric.help);
    }
    assert!(text.contains("# TYPE process_resident_memory_bytes gauge"));
}

#[test]
fn clients_cannot_add_series() {
    let metrics = busy();
    metrics.http_finished("GET", UNMATCHED_ROUTE, 404, 0.0);
    metrics.http_finished("OTHER", UNMATCHED_ROUTE, 999, 0.0);
    let before = text(&metrics).lines().count();
    for number in 0..10_000 {
        metrics.http_finished("GET", &format!("nowhere/{number}"), 404, 0.0);
        metrics.http_finished(&format!("M{number}"), UNMATCHED_ROUTE, 999, 0.0);
    }
    assert_eq!(text(&metrics).lines().count(), before);
}

#[test]
fn the_number_of_route_labels_is_bounded() {
    let metrics = metrics();
    for number in 0..10_000 {
        metrics.http_finished("GET", &format!("/v1/{number}"), 200, 0.0);
    }
    let series = text(&metrics);
    let series = series.lines().filter(|line| line.starts_with("guardian_http_requests_total{"));
    assert_eq!(series.count(), ROUTES_MAX + 1);
}

#[test]
fn two_nodes_in_one_process_have_separate_metrics() {
    let first = busy();
    let second = metrics();
    check(&first, "guardian_raft_term", "3");
    check(&second, "guardian_raft_term", "0");
}

/// The labels of a series; no label here contains a comma or a quotation mark.
fn labels(series: &str) -> Vec<(&str, &str)> {
    let inside =
        series.split_once('{').and_then(|(_, rest)| rest.split_once("} ")).map_or("", |(all, _)| all);
    inside
        .split(',')
        .filter_map(|label| label.split_once('='))
        .map(|(name, value)| (name, value.trim_matches('"')))
        .collect()
}

#[test]
fn labels_have_only_declared_values() {
    let metrics = busy();
    let declared = metrics.declared();
    let closed: BTreeMap<&str, &[(&str, &[&str])]> =
        declared.iter().map(|metric| (metric.name.as_str(), metric.labels.as_slice())).collect();
    let text = text(&metrics);
    let mut seen = 0;
    for line in text.lines().filter(|line| !line.starts_with('#')) {
        let name = line.split(['{', ' ']).next().unwrap_or_default();
        let family = ["_bucket", "_sum", "_count"]
            .iter()
            .find_map(|part| closed.get_key_value(name.strip_suffix(part)?));
        let (_, expected) = family.or_else(|| closed.get_key_value(name)).expect(name);
        for (label, value) in labels(line).into_iter().filter(|(label, _)| *label != "le") {
            let (_, values) = expected.iter().find(|(known, _)| *known == label).expect(line);
            assert!(values.is_empty() || values.contains(&value), "{line}");
            seen += 1;
        }
    }
    assert!(seen > 100, "{seen} labels");
}

#[test]
fn counters_exist_before_the_first_event() {
    let metrics = metrics();
    check(&metrics, "guardian_sign_ins_total{outcome=\"failure\"}", "0");
    check(&metrics, "guardian_config_operations_total{operation=\"import\",status=\"error\"}", "0");
    assert_eq!(value(&metrics, "guardian_identity_available"), None, "unknown without a database");
}

#[test]
fn series_of_former_members_disappear() {
    let metrics = busy();
    metrics.peers(&[("c".to_owned(), 1)]);
    let text = text(&metrics);
    assert!(!text.contains("peer=\"b\"") && text.contains("peer=\"c\""), "{text}");
}

#[test]
fn a_cache_counts_each_lookup_once() {
    let metrics = busy();
    metrics.cache("schemas", 9, 2);
    metrics.cache("schemas", 9, 2);
    check(&metrics, "guardian_cache_requests_total{cache=\"schemas\",result=\"hit\"}", "9");
}
