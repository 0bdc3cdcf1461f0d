//! Instances that were unwell before a rollout.

use crate::fleet_time::{Campus, plan};
use application::fleet::{CandidateVerdict, InstanceHealth};
use domain::Ending;

#[tokio::test]
async fn a_process_that_was_never_ready_neither_holds_nor_fails_the_last_stage() {
    let mut campus = Campus::new(&["a1", "b1"]).await;
    let mut unready = campus.live["b1"].clone();
    unready.identity.name = domain::InstanceName::parse("b2").expect("a name");
    unready.vitals.health = Some(InstanceHealth::Starting);
    campus.live.insert("b2", unready.clone());
    campus.submit(Some(plan(10))).await.expect("submitted");
    campus.start().await;
    campus.answer(&["a1"], &CandidateVerdict::Applied);
    campus.pass(14, 1).await;
    assert_eq!(campus.progress(), (2, None));
    campus.answer(&["b1"], &CandidateVerdict::Applied);
    unready.vitals.pending.insert(1);
    unready.vitals.health = Some(InstanceHealth::Failing("the disk is full".to_owned()));
    campus.live.insert("b2", unready);
    campus.pass(14, 1).await;
    assert_eq!(campus.progress(), (2, Some(Ending::Applied)));
}
