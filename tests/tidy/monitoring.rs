//! Alert rules and the dashboard name only existing metrics. Each alert has a section in the documentation, and
//! `promtool` runs its tests.

use crate::promql::{Selector, names};
use adapter_telemetry::{MetricInfo, Metrics};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use testkit::{skip_without, workspace};

const RULES: &str = "deploy/prometheus/rules.yaml";
const TESTS: &str = "deploy/prometheus/rules.test.yaml";
const DASHBOARD: &str = "deploy/grafana/guardian.json";
/// Labels that Prometheus adds to every series.
const TARGET_LABELS: [&str; 2] = ["instance", "job"];
/// The parts of an alert's section in the documentation.
const PARTS: [&str; 3] = ["**Meaning**: ", "**First look**: ", "**Fix**: "];

fn read(path: &str) -> String {
    fs::read_to_string(workspace().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn yaml(path: &str) -> Value {
    yaml_serde::from_str(&read(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// All rules that have this field: `alert` selects alerting rules, `record` recording rules, and `expr` both.
fn rules(member: &str) -> Vec<Value> {
    let groups = yaml(RULES)["groups"].as_array().expect("groups").clone();
    let all = groups.iter().flat_map(|group| group["rules"].as_array().expect("rules").clone());
    all.filter(|rule| rule[member].is_string()).collect()
}

fn texts(values: &[Value], member: &str) -> Vec<String> {
    values.iter().map(|value| value[member].as_str().expect(member).to_owned()).collect()
}

/// Checks queries against the declared metrics, the recorded series, and the codes of problems.
struct Catalogue {
    metrics: Vec<MetricInfo>,
    recorded: Vec<String>,
    errors: String,
}

impl Catalogue {
    fn new() -> Self {
        let metrics = Metrics::new("", "").expect("consistent metrics").declared();
        Self { metrics, recorded: texts(&rules("record"), "record"), errors: read("docs/errors.md") }
    }

    /// The labels of a series; `None` if it does not exist.
    fn labels(&self, series: &str) -> Option<Vec<(&'static str, &'static [&'static str])>> {
        if series == "up" || self.recorded.iter().any(|name| name == series) {
            return Some(Vec::new());
        }
        let parts = ["_bucket", "_sum", "_count"];
        let family = parts.iter().find_map(|part| series.strip_suffix(part)).unwrap_or(series);
        let found = self.metrics.iter().find(|metric| match metric.kind {
            "histogram" => metric.name == family && family != series,
            _ => metric.name == series,
        })?;
        let buckets = series.ends_with("_bucket").then_some(("le", &[] as &[&str]));
        Some(found.labels.iter().copied().chain(buckets).collect())
    }

    fn selector_faults(&self, selector: &Selector) -> Vec<String> {
        let Selector { metric, labels } = selector;
        let Some(known) = self.labels(metric) else { return vec![format!("{metric} does not exist")] };
        let mut faults = Vec::new();
        for (label, values) in labels.iter().filter(|(label, _)| !TARGET_LABELS.contains(&label.as_str())) {
            let Some((_, allowed)) = known.iter().find(|(name, _)| name == label) else {
                faults.push(format!("{metric} has no label {label}"));
                continue;
            };
            let exists = |value: &String| match label.as_str() {
                "code" => self.errors.contains(&format!("\n## {value}\n")),
                _ => allowed.is_empty() || allowed.contains(&value.as_str()),
            };
            let unknown = values.iter().filter(|value| !exists(value));
            faults.extend(unknown.map(|value| format!("{metric}: {label} is never {value}")));
        }
        faults
    }

    /// The names in a query that do not exist.
    fn faults(&self, query: &str) -> Vec<String> {
        let names = names(query);
        let mut faults: Vec<String> =
            names.selectors.iter().flat_map(|selector| self.selector_faults(selector)).collect();
        let known = names.selectors.iter().filter_map(|selector| self.labels(&selector.metric)).flatten();
        let known: BTreeSet<&str> = known.map(|(name, _)| name).chain(TARGET_LABELS).collect();
        let unknown = names.grouping.iter().filter(|label| !known.contains(label.as_str()));
        faults.extend(unknown.map(|label| format!("no metric here has the label {label}")));
        faults
    }
}

#[test]
fn rules_name_only_existing_metrics() {
    let catalogue = Catalogue::new();
    for rule in rules("expr") {
        let query = rule["expr"].as_str().expect("a query");
        assert_eq!(catalogue.faults(query), Vec::<String>::new(), "{query}");
    }
    for (query, fault) in [
        ("guardian_raft_stat", "guardian_raft_stat does not exist"),
        ("guardian_raft_apply_duration_seconds", "guardian_raft_apply_duration_seconds does not exist"),
        ("guardian_raft_state{peer=\"b\"}", "guardian_raft_state has no label peer"),
        ("guardian_sign_ins_total{outcome=\"won\"}", "guardian_sign_ins_total: outcome is never won"),
        ("guardian_http_refusals_total{code=\"odd\"}", "guardian_http_refusals_total: code is never odd"),
        ("sum by (peer) (guardian_raft_state)", "no metric here has the label peer"),
    ] {
        assert_eq!(catalogue.faults(query), [fault], "{query}");
    }
}

#[test]
fn the_runbooks_name_only_existing_metrics() {
    let catalogue = Catalogue::new();
    let page = read("docs/alerts.md");
    let queries: Vec<&str> =
        page.split('`').skip(1).step_by(2).filter(|code| code.contains("guardian_")).collect();
    assert!(queries.len() > 10, "{queries:?}");
    // Skip histograms, which a runbook names without a series suffix such as `_count`.
    for query in queries.into_iter().filter(|query| catalogue.labels(&format!("{query}_count")).is_none()) {
        assert_eq!(catalogue.faults(query), Vec::<String>::new(), "{query}");
    }
}

#[test]
fn the_dashboard_names_only_existing_metrics() {
    let catalogue = Catalogue::new();
    let dashboard = yaml(DASHBOARD);
    let panels = dashboard["panels"].as_array().expect("panels").iter();
    let targets = panels.flat_map(|panel| panel["targets"].as_array().into_iter().flatten());
    let marks = dashboard["annotations"]["list"].as_array().expect("annotations").iter();
    for target in targets.chain(marks) {
        let query = target["expr"].as_str().expect("a query");
        assert_eq!(catalogue.faults(query), Vec::<String>::new(), "{query}");
        assert!(query.contains("job=\"$job\""), "the query must select one cluster: {query}");
    }
}

#[test]
fn every_alert_has_a_test_and_a_page() {
    let alerts = rules("alert");
    let mut expected = texts(&alerts, "alert");
    expected.dedup();
    for alert in &alerts {
        let name = alert["alert"].as_str().expect("a name");
        let page = format!("docs/alerts.md#{}", name.to_lowercase());
        assert_eq!(alert["annotations"]["runbook"], page, "{name}");
    }
    let text = read("docs/alerts.md");
    let mut documented = Vec::new();
    let mut pages = text.split("\n## ");
    pages.next();
    for page in pages {
        let (name, page) = page.split_once('\n').expect("a page has text");
        documented.push(name.to_owned());
        for part in PARTS {
            assert_eq!(page.matches(part).count(), 1, "{name}: {part}");
        }
    }
    assert_eq!(documented, expected, "docs/alerts.md has the alerts in the order of {RULES}");
    let mut fired = BTreeSet::new();
    for test in yaml(TESTS)["tests"].as_array().expect("tests") {
        for case in test["alert_rule_test"].as_array().expect("cases") {
            if case["exp_alerts"].as_array().is_some_and(|alerts| !alerts.is_empty()) {
                fired.insert(case["alertname"].as_str().expect("a name").to_owned());
            }
        }
    }
    assert_eq!(fired, expected.into_iter().collect(), "each alert fires in {TESTS}");
}

#[test]
fn the_tests_of_the_rules_pass() {
    // By default, promtool spends a third of its time on garbage collection.
    let run = |arguments: [&str; 3]| {
        Command::new("promtool").env("GOGC", "800").args(arguments).current_dir(workspace()).output()
    };
    if run(["check", "rules", RULES]).is_err() {
        skip_without("the alert rules", "promtool");
        return;
    }
    for arguments in [["check", "rules", RULES], ["test", "rules", TESTS]] {
        let output = run(arguments).expect("promtool can be run");
        let text = [output.stdout, output.stderr].concat();
        assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&text));
    }
}
