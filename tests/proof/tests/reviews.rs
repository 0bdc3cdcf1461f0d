//! The model of protected environments accepts a correct audit chain, and names the rule that a wrong one breaks.

use proof::{ReviewEdit, ReviewIntent, ReviewModel, ReviewRoute};
use serde_json::{Value, json};

const UNSCHEDULED: ReviewRoute = ReviewRoute::Propose { not_before: None, not_after: None };

/// A chain whose entries are 10 ms apart, in which `prod` needs two approvals.
struct ReviewChain {
    model: ReviewModel,
    revision: u64,
    at: i64,
}

impl ReviewChain {
    /// Request 1 writes `d` to `base/k`. Its last entry has the time 120.
    fn proposed(author: &str, route: ReviewRoute) -> Self {
        let mut chain = Self { model: ReviewModel::new(0), revision: 0, at: 100 };
        let edit =
            ReviewEdit::Layer { environment: "base".into(), key: "k".into(), digest: Some("d".into()) };
        chain.model.intend("m", ReviewIntent { edits: [edit.clone()].into(), route, is_import: false });
        let route = ReviewRoute::Emergency;
        chain.model.intend("fire", ReviewIntent { edits: [edit].into(), route, is_import: false });
        chain.accept("user:ann", &[policy(2, &json!([]))]);
        chain.accept(author, &[request("propose")]);
        chain
    }

    /// Its last entry has the time 140.
    fn approved(route: ReviewRoute) -> Self {
        let mut chain = Self::proposed("user:ann", route);
        chain.accept("user:bob", &[request("approve")]);
        chain.accept("user:cat", &[request("approve")]);
        chain
    }

    fn add(&mut self, actor: &str, changes: &[Value]) -> Result<(), String> {
        self.revision += 1;
        self.at += 10;
        let record = json!({ "actor": actor, "at": self.at, "changes": changes, "revision": self.revision });
        self.model.judge(&record.to_string())
    }

    #[track_caller]
    fn accept(&mut self, actor: &str, changes: &[Value]) {
        assert_eq!(self.add(actor, changes), Ok(()));
    }

    #[track_caller]
    fn refuse(&mut self, actor: &str, changes: &[Value], expected: &str) {
        let why = self.add(actor, changes).expect_err("a violation");
        assert!(why.contains(expected), "{why}");
    }
}

fn put(environment: &str, digest: &str) -> Value {
    json!({ "action": "config.put", "resource": format!("reviews/{environment}/k"), "digest": digest })
}

fn policy(approvals: u32, freezes: &Value) -> Value {
    let rules = json!({ "approvals": approvals, "freezes": freezes });
    json!({ "action": "policy.set", "resource": "reviews/prod", "policy": rules })
}

fn request(action: &str) -> Value {
    json!({ "action": format!("change.{action}"), "resource": "reviews/changes/1", "message": "m" })
}

fn apply() -> [Value; 2] {
    [put("base", "d"), request("apply")]
}

fn emergency(reason: &str) -> [Value; 2] {
    [put("base", "d"), json!({ "action": "change.emergency", "resource": "reviews", "reason": reason })]
}

#[test]
fn an_approved_request_is_applied_once_with_its_content() {
    let mut chain = ReviewChain::approved(UNSCHEDULED);
    chain.accept("user:dan", &[put("solo", "other")]);
    chain.accept("user:dan", &apply());
    let read = [("k".to_owned(), "d".to_owned())].into();
    assert_eq!(chain.model.check_read("prod", 6, &read), Ok(()));
    assert!(chain.model.check_read("prod", 5, &read).is_err());
    chain.refuse("user:dan", &[request("apply")], "already applied at revision 6");
    ReviewChain::approved(UNSCHEDULED).refuse(
        "system",
        &[put("base", "other"), request("apply")],
        "proposed",
    );
}

#[test]
fn a_plain_change_must_not_reach_a_protected_environment() {
    let deletion = json!({ "action": "policy.delete", "resource": "reviews/prod" });
    for change in [put("prod", "d"), put("base", "d"), policy(1, &json!([])), deletion] {
        ReviewChain::approved(UNSCHEDULED).refuse("user:ann", &[change], "without a request reaches prod");
    }
    let rebase = json!({ "action": "environment.update", "resource": "reviews/prod" });
    ReviewChain::approved(UNSCHEDULED).refuse("user:ann", &[rebase], "not expected");
}

#[test]
fn only_distinct_administrators_other_than_the_author_count() {
    for (author, second) in [
        ("user:ann", "user:ann"),
        ("api-key:k", "user:ann"),
        ("user:ann", "user:bob"),
        ("user:ann", "user:dan"),
        ("user:cat", "api-key:k"),
    ] {
        let mut chain = ReviewChain::proposed(author, UNSCHEDULED);
        chain.accept("user:bob", &[request("approve")]);
        chain.accept(second, &[request("approve")]);
        chain.refuse("user:bob", &apply(), "1 of 2 approvals");
    }
}

#[test]
fn a_request_must_be_open_fresh_in_its_window_and_meet_the_present_policy() {
    for (between, expected) in [
        (vec![request("reject")], "had ended"),
        (emergency("fire").to_vec(), "stale since revision 5"),
        (vec![policy(3, &json!([]))], "2 of 3 approvals"),
        (vec![policy(2, &json!([{ "from": 160, "until": 161 }]))], "during a freeze"),
    ] {
        let mut chain = ReviewChain::approved(UNSCHEDULED);
        chain.accept("user:bob", &between);
        chain.refuse("user:bob", &apply(), expected);
    }
    for (not_before, not_after) in [(Some(151), None), (None, Some(150))] {
        ReviewChain::approved(ReviewRoute::Propose { not_before, not_after }).refuse(
            "system",
            &apply(),
            "window",
        );
    }
}

#[test]
fn a_repeated_time_is_frozen_only_if_every_earlier_time_is() {
    for (from, is_frozen) in [(0, true), (1, false)] {
        let mut chain = ReviewChain::approved(UNSCHEDULED);
        chain.accept("user:bob", &[policy(2, &json!([{ "from": from, "until": 1000 }]))]);
        chain.at -= 10;
        assert_eq!(chain.add("user:bob", &apply()).is_err(), is_frozen);
    }
}

#[test]
fn only_an_emergency_that_an_administrator_asked_for_passes_a_freeze() {
    let mut chain = ReviewChain::approved(UNSCHEDULED);
    chain.accept("user:bob", &[policy(2, &json!([{ "from": 0, "until": 1000 }]))]);
    chain.accept("user:bob", &emergency("fire"));
    chain.refuse("user:dan", &emergency("fire"), "without the permission");
    chain.refuse("user:bob", &emergency("m"), "no client asked");
    chain.refuse("user:bob", &[policy(2, &json!([]))], "during a freeze");
}

#[test]
fn an_approved_request_is_overdue_from_its_start_until_it_is_applied() {
    let route = ReviewRoute::Propose { not_before: Some(150), not_after: None };
    assert!(ReviewChain::proposed("user:ann", route).model.overdue(150).is_empty());
    let mut chain = ReviewChain::approved(route);
    assert_eq!([149, 150].map(|now| chain.model.overdue(now)), [vec![], vec![1]]);
    chain.accept("system", &apply());
    assert!(chain.model.overdue(200).is_empty());
}
