//! Tests of transactions and idempotency keys.

use super::*;
use crate::limits::{ANSWERS_PER_PROJECT_MAX, LARGE_ANSWERS_PER_PROJECT_MAX, RECEIPT_LIFETIME_MS};
use crate::{ConfigWrite, Digest, Idempotency, Operation, Receipt, Version};

fn id(key: &str) -> ConfigId {
    config("p", "default", key)
}

fn put_operation(key: &str, expected: Precondition) -> Operation {
    let binding = BindingChange::Keep;
    let kind = ChangeKind::Update;
    Operation::Put(ConfigWrite {
        edit: None,
        id: id(key),
        content: content("1"),
        binding,
        checked: None,
        expected,
        kind,
        keep_same: false,
        mode: crate::LayerMode::Replace,
        digest: None,
        sealing: crate::SealTerms::default(),
    })
}

fn transact(operations: Vec<Operation>) -> Command {
    Command::Transact { operations, message: Message::default() }
}

fn keyed(command: Command, key: &str, request: &str, at: i64) -> Proposal<Command> {
    let idempotency = Idempotency::new(&Actor::System, key, Digest::of(&[request.as_bytes()]));
    Proposal { idempotency: Some(idempotency), ..by(Actor::System, command, at) }
}

fn with_project() -> State {
    let mut state = State::default();
    accept(&mut state, create_project("p"));
    state
}

#[test]
fn a_transaction_is_atomic_and_has_one_revision() {
    let mut state = with_project();
    let first = transact(vec![
        put_operation("a", Precondition::Absent),
        Operation::Check { id: id("c"), expected: Precondition::Absent },
        put_operation("b", Precondition::Absent),
    ]);
    let applied = state.apply(&by_system(first));
    let revision = state.revision();
    let receipt = Receipt::Versions(vec![Version(1), Version(1)]);
    assert_eq!(applied.outcome, Outcome::Accepted { revision, receipt });
    assert_eq!(state.config(&id("a")).map(|config| config.revision), Some(revision));
    assert_eq!(state.config(&id("b")).map(|config| config.revision), Some(revision));

    let before = rows(&state);
    let late = vec![
        put_operation("a", Precondition::Version(Version(1))),
        Operation::Delete { id: id("b"), expected: Precondition::Version(Version(1)) },
        Operation::Check { id: id("c"), expected: Precondition::Present },
    ];
    let refused = reject(&mut state, transact(late));
    assert!(matches!(
        refused,
        Rejection::Operation { operation: 2, rejection } if matches!(*rejection, Rejection::VersionConflict { .. })
    ));
    assert_eq!(rows(&state), before);
}

#[test]
fn repeated_configs_and_too_many_operations_are_refused() {
    let mut state = with_project();
    let twice = vec![put_operation("a", Precondition::Absent), put_operation("a", Precondition::Absent)];
    let repeated = Box::new(Rejection::ConfigRepeated(id("a")));
    let refused = Rejection::Operation { operation: 1, rejection: repeated };
    assert_eq!(reject(&mut state, transact(twice)), refused);

    for (version, max) in [(2, 128_u16), (3, 2000)] {
        accept(&mut state, Command::ActivateVersion { version });
        let limit = crate::Limit::OperationsPerTransaction;
        assert_eq!(reject(&mut state, many(max + 1)), Rejection::LimitReached { limit, max: max.into() });
        let before = state.revision();
        assert_eq!(accept(&mut state, many(max)), before.next());
    }
}

fn many(count: u16) -> Command {
    transact((0..count).map(|n| put_operation(&format!("k{n}"), Precondition::Any)).collect())
}

#[test]
fn a_project_keeps_fewer_receipts_of_large_transactions() {
    let mut state = with_project();
    accept(&mut state, Command::ActivateVersion { version: 3 });
    let small = keyed(many(128), "small", "r", 0);
    state.apply(&small);
    let large = |number: usize| keyed(many(129), &number.to_string(), "r", 0);
    for number in 0..=LARGE_ANSWERS_PER_PROJECT_MAX {
        assert!(matches!(state.apply(&large(number)).outcome, Outcome::Accepted { .. }));
    }
    for kept in [small, large(1)] {
        assert!(matches!(state.apply(&kept).outcome, Outcome::Replayed { .. }));
    }
    assert!(matches!(state.apply(&large(0)).outcome, Outcome::Accepted { .. }));
}

#[test]
fn a_retry_changes_nothing_and_gets_the_stored_receipt() {
    let mut state = with_project();
    let request = || transact(vec![put_operation("a", Precondition::Absent)]);
    let Outcome::Accepted { revision, receipt } = state.apply(&keyed(request(), "k", "r", 0)).outcome else {
        panic!("the first request is accepted");
    };
    accept(&mut state, delete(&id("a")));
    let before = rows(&state);
    let again = state.apply(&keyed(request(), "k", "r", RECEIPT_LIFETIME_MS - 1)).outcome;
    assert_eq!(again, Outcome::Replayed { revision, receipt });
    let other = state.apply(&keyed(request(), "k", "other", 1)).outcome;
    let rejection = Rejection::IdempotencyKeyReused;
    assert_eq!(other, Outcome::Rejected { revision: state.revision(), rejection });
    assert_eq!(rows(&state), before);
    // The first request was recorded at time 1000, because recorded times never decrease. A day after that, its receipt
    // has expired, so the retry is a new request.
    let late = state.apply(&keyed(request(), "k", "other", 1000 + RECEIPT_LIFETIME_MS)).outcome;
    assert!(matches!(late, Outcome::Accepted { .. }));
}

/// A retry with a revoked API key does not get the stored receipt.
#[test]
fn a_retry_with_a_revoked_key_is_denied() {
    let mut state = with_project();
    let key = crate::KeyRef { project: Some(project("p")), id: crate::ApiKeyId::parse("k").expect("an id") };
    let new = crate::NewApiKey {
        id: key.id.clone(),
        name: crate::KeyLabel::parse("key").expect("a label"),
        hash: Digest([1; 32]),
        prefix: String::new(),
        permissions: crate::Permission::ALL.iter().copied().collect(),
        environments: None,
        key_prefixes: None,
        expires_at: Some(Timestamp(100)),
        networks: None,
    };
    accept(&mut state, Command::CreateApiKey { project: key.project.clone(), key: new });
    let request = |at| Proposal {
        actor: Actor::ApiKey(key.clone()),
        ..keyed(put(&id("a"), BindingChange::Keep, None, Precondition::Absent), "k", "r", at)
    };
    assert!(matches!(state.apply(&request(1)).outcome, Outcome::Accepted { .. }));
    assert!(matches!(state.apply(&request(99)).outcome, Outcome::Replayed { .. }));
    let denied = |outcome| matches!(outcome, Outcome::Rejected { rejection: Rejection::Denied(_), .. });
    assert!(denied(state.apply(&request(100)).outcome));
    accept(&mut state, Command::RevokeApiKey { key: key.clone() });
    assert!(denied(state.apply(&request(2)).outcome));
}

#[test]
fn a_refused_request_can_be_retried_with_the_same_idempotency_key() {
    let mut state = with_project();
    let request = || put(&id("a"), BindingChange::Keep, None, Precondition::Present);
    assert!(matches!(state.apply(&keyed(request(), "k", "r", 0)).outcome, Outcome::Rejected { .. }));
    accept(&mut state, put(&id("a"), BindingChange::Keep, None, Precondition::Absent));
    assert!(matches!(state.apply(&keyed(request(), "k", "r", 0)).outcome, Outcome::Accepted { .. }));
}

#[test]
fn receipts_are_bounded_and_the_oldest_are_evicted() {
    let mut state = with_project();
    accept(&mut state, put(&id("a"), BindingChange::Keep, None, Precondition::Absent));
    let write = |n: usize| {
        let command = put(&id("a"), BindingChange::Keep, None, Precondition::Present);
        keyed(command, &format!("k{n}"), "r", 0)
    };

    // The other project's receipt is older than all receipts of this project.
    accept(&mut state, create_project("q"));
    let other = || {
        keyed(
            put(&config("q", "default", "a"), BindingChange::Keep, None, Precondition::Absent),
            "other",
            "r",
            0,
        )
    };
    assert!(matches!(state.apply(&other()).outcome, Outcome::Accepted { .. }));

    for n in 0..ANSWERS_PER_PROJECT_MAX + 3 {
        assert!(matches!(state.apply(&write(n)).outcome, Outcome::Accepted { .. }));
    }

    let kept = state.rows().filter(|row| matches!(row, Row::Answer(..))).count();
    assert_eq!(kept, ANSWERS_PER_PROJECT_MAX + 1);
    assert!(
        matches!(state.apply(&other()).outcome, Outcome::Replayed { .. }),
        "a key of another principal is separate"
    );
    assert!(matches!(state.apply(&write(2)).outcome, Outcome::Accepted { .. }));
    assert!(matches!(state.apply(&write(6)).outcome, Outcome::Replayed { .. }));
}
