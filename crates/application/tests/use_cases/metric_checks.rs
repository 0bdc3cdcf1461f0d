//! Metric checks that must not let a change pass, on a clock that the test advances.

use crate::fleet_time::{Campus, plan};
use crate::world::{World, environment};
use application::fleet::CandidateVerdict;
use application::ports::{DetachedTask, MetricSource};
use application::{Application, OptionalPorts};
use domain::{
    CheckName, Command, Ending, MetricCheck, MetricServerName, MetricValue, PolicyCommand, PolicyRules,
    ProjectName, RolloutPlan,
};
use futures::FutureExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

const MISSPELT: &str = r#"sum(errors{pod=~"${instance}"}) or vector(0)"#;

/// Answers every query at once, with the next of its values.
struct RepeatingMetric {
    values: Vec<f64>,
    queries: AtomicUsize,
}

#[async_trait::async_trait]
impl MetricSource for RepeatingMetric {
    fn serves(&self, _: &str, _: &ProjectName) -> bool {
        true
    }

    async fn query(&self, _: &str, _: &str, _: Duration) -> Result<Vec<f64>, String> {
        Ok(vec![self.values[self.queries.fetch_add(1, Ordering::Relaxed) % self.values.len()]])
    }

    fn detach(&self, task: DetachedTask) {
        task.now_or_never().expect("a query does not wait");
    }
}

async fn campus(values: &[f64]) -> Campus {
    let mut world = Box::new(Box::pin(World::new()).await);
    let metric = Arc::new(RepeatingMetric { values: values.to_vec(), queries: 0.into() });
    let optional = OptionalPorts { metrics: Some(metric), ..OptionalPorts::default() };
    world.test.application = Application::new(&world.test.ports, optional);
    Campus::in_world(world, &["a1", "b1"]).await
}

/// A bake of a minute, with a check that passes up to 0.5.
fn checked_by(query: &str) -> RolloutPlan {
    let check = MetricCheck {
        interval_seconds: 5,
        max: MetricValue::new(0.5),
        min: None,
        name: CheckName::parse("errors").expect("a name"),
        query: query.to_owned(),
        server: MetricServerName::parse("main").expect("a name"),
    };
    RolloutPlan { checks: vec![check], timeout_seconds: 120, ..plan(60) }
}

/// Runs a rollout that every instance applies, for longer than its bakes and its timeout.
async fn run(campus: &mut Campus, plan: Option<RolloutPlan>) {
    campus.submit(plan).await.expect("submitted");
    campus.start().await;
    campus.answer(&["a1", "b1"], &CandidateVerdict::Applied);
    campus.pass(400, 1).await;
}

#[tokio::test]
async fn a_variable_that_would_not_be_replaced_is_refused() {
    let campus = campus(&[0.0]).await;
    let test = &campus.world.test;
    for (query, cause) in [
        (MISSPELT, "unknown variable ${instance}; use one of ${project}"),
        (r#"up{a="${project}",b="${environment}"}"#, "unknown variable ${environment};"),
        (r#"up{a=~"$instances"}"#, "must be written as ${instances}"),
        (r#"up{a="{{ project }}"}"#, "must be written as ${project}"),
        ("up + ${change", "without its }"),
        (&r#"up{a=~"${instances}"} or "#.repeat(9), "more than 8 times"),
    ] {
        let rules = PolicyRules { min_plan: Some(checked_by(query)), ..PolicyRules::default() };
        let policy = test.application.policies.set(&test.admin, environment("default"), rules, None).await;
        for refused in [policy.map(drop), campus.submit(Some(checked_by(query))).await] {
            let detail = refused.expect_err(query).to_string();
            assert!(detail.contains("check errors") && detail.contains(cause), "{detail}");
        }
    }
    let groups = r#"label_replace(up{a=~"${instances}"}, "b", "${1}-${host}", "a", "(.)(?P<host>.*)")"#;
    campus.submit(Some(checked_by(groups))).await.expect("these belong to PromQL");
}

#[tokio::test]
async fn a_stored_plan_with_an_unknown_variable_never_passes() {
    let mut campus = campus(&[0.0]).await;
    let rules = Some(PolicyRules { min_plan: Some(checked_by(MISSPELT)), ..PolicyRules::default() });
    let command = Command::Policy(PolicyCommand { id: environment("default"), rules, expected: None });
    let test = &campus.world.test;
    test.node.apply(&test.ports.env.proposal(&test.admin, command));
    run(&mut campus, None).await;
    assert_eq!(campus.progress(), (1, Some(Ending::Aborted)));
    assert!(campus.reason().contains("unknown variable ${instance}"), "{}", campus.reason());
}

#[tokio::test]
async fn a_check_that_fails_a_third_of_the_time_ends_no_stage() {
    for values in [&[9.0, 9.0, 0.0][..], &[9.0, f64::NAN, 9.0, 0.0], &[0.0, 9.0], &[9.0, 0.0, 0.0]] {
        let mut campus = campus(values).await;
        run(&mut campus, Some(checked_by("errors"))).await;
        assert_eq!(campus.progress(), (1, Some(Ending::Aborted)), "{values:?}");
        assert!(campus.reason().contains("check errors"), "{}", campus.reason());
    }
}

#[tokio::test]
async fn rare_failures_and_gaps_do_not_stop_a_change() {
    for values in [&[9.0, 0.0, 0.0, 0.0, 0.0][..], &[f64::NAN, 0.0]] {
        let mut campus = campus(values).await;
        run(&mut campus, Some(checked_by("errors"))).await;
        assert_eq!(campus.progress(), (2, Some(Ending::Applied)), "{values:?}");
    }
}
