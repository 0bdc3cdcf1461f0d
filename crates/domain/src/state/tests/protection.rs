//! Random commands against a protected environment, sent directly, as requests and as emergency changes.

use super::steps::layered_steps;
use super::{by, environment, project, rows};
use crate::state::{State, evolve};
use crate::{
    Actor, BuiltInRole, ChangeCommand, ChangeRequestId, ChangeWindow, Command, ConfigKey, Event, Freeze,
    Grant, Message, PolicyCommand, PolicyRules, Proposal, Reason, RoleName, Submission, Timestamp, UserId,
    UserRights, Version,
};
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

fn as_admin(user: u8, command: Command) -> Proposal<Command> {
    let role = RoleName::parse("r").expect("a name");
    let permissions = BuiltInRole::PlatformAdmin.permissions();
    let grants = vec![Grant { role, permissions, project: None, environments: None, key_prefixes: None }];
    let actor = Actor::User(UserId::parse(&format!("u{user}")).expect("an id"));
    Proposal {
        user_rights: Some(Arc::new(UserRights { grants, ..UserRights::default() })),
        ..by(actor, command, 1000)
    }
}

/// The layers of every document of `prod`.
fn protected(state: &State) -> BTreeMap<ConfigKey, Vec<(String, Version)>> {
    let prod = environment("p0", "prod");
    let mut found = BTreeMap::new();
    for key in state.layer_keys(&state.chain(&prod), Bound::Unbounded) {
        let layers = state.stack(&prod.config(key)).layers;
        found.insert(key.clone(), layers.iter().map(|layer| (layer.id.to_string(), layer.version)).collect());
    }
    found
}

/// What the test knows of a request, without asking the state.
struct KnownRequest {
    command: Command,
    author: u8,
    approvers: BTreeSet<u8>,
    is_applied: bool,
}

proptest! {
    #[test]
    fn only_two_other_users_or_an_emergency_change_protected_documents(
        steps in layered_steps(),
        ways in prop::collection::vec((0..8_u8, 0..3_u8, 0..2_usize), 200),
    ) {
        let mut state = State::default();
        let mut known = Vec::<KnownRequest>::new();
        for (number, step) in steps[..4].iter().enumerate() {
            state.apply(&step.proposal(&state, number));
        }
        let rules = Some(PolicyRules { approvals: 2, ..PolicyRules::default() });
        state.apply(&as_admin(0, Command::ActivateVersion { version: 3 }));
        state.apply(&as_admin(0, Command::Policy(PolicyCommand { id: environment("p0", "prod"), rules, expected: None })));

        let mut replica = state.clone();
        for ((way, user, back), step) in ways.into_iter().zip(steps[4..].iter().cycle()) {
            let plain = step.proposal(&state, 0).command;
            let at = known.len().saturating_sub(1 + back);
            let id = ChangeRequestId { project: project("p0"), number: at as u64 + 1 };
            let command = match (way, state.change(&id)) {
                (0, _) => plain.clone(),
                (1, _) => Command::Change(ChangeCommand::Emergency { reason: Reason::parse("r").expect("text"), command: Box::new(plain.clone()) }),
                (2..=4, Some(request)) => Command::Change(ChangeCommand::Approve { id, digest: request.digest }),
                (5 | 6, Some(_)) => {
                    let inner = Box::new(if way == 5 { known[at].command.unlayered().clone() } else { plain.unlayered().clone() });
                    let command = Box::new(Command::Layered { checked: state.revision(), command: inner, overwrites: None, segments: None });
                    Command::Change(ChangeCommand::Apply { id, command })
                }
                _ => {
                    let message = Message::default();
                    let window = ChangeWindow::default();
                    Command::Change(ChangeCommand::Submit(Submission { edit: None, has_cohort_rules: false, direction: None, rules_version: 0, exemption: None, retries: None, command: Box::new(plain.clone()), message, window, replaces: None, plan: None, waive: BTreeSet::new() }))
                }
            };

            let before = protected(&state);
            let Some(mut committed) = state.apply(&as_admin(user, command.clone())).committed else { continue };
            let is_changed = protected(&state) != before;
            match command {
                Command::Change(ChangeCommand::Emergency { .. }) => {
                    prop_assert!(committed.events.iter().any(|event| matches!(event, Event::Alert(_))));
                }
                Command::Change(ChangeCommand::Apply { command, .. }) => {
                    let request = &mut known[at];
                    prop_assert!(!std::mem::replace(&mut request.is_applied, true));
                    let contents = |command: &Command| {
                        command.clone().writes_mut().into_iter().map(|write| write.content.clone()).collect::<Vec<_>>()
                    };
                    prop_assert_eq!(contents(&command), contents(&request.command));
                    let others = request.approvers.iter().filter(|approver| **approver != request.author);
                    prop_assert!(!is_changed || others.count() == 2);
                }
                other => {
                    prop_assert!(!is_changed, "{other:?}");
                    match other {
                        Command::Change(ChangeCommand::Approve { .. }) => known[at].approvers.extend([user]),
                        Command::Change(_) => known.push(KnownRequest { command: plain, author: user, approvers: BTreeSet::new(), is_applied: false }),
                        _ => {}
                    }
                }
            }
            evolve(&mut replica, &mut committed);
        }

        let mut loaded = State::default();
        state.rows().for_each(|row| loaded.insert(row));
        for other in [&replica, &loaded] {
            prop_assert_eq!(rows(other), rows(&state));
            prop_assert_eq!(&other.open_changes, &state.open_changes);
        }
    }
}

#[test]
fn a_policy_is_as_strict_only_if_it_refuses_all_that_the_old_one_would() {
    let rules = |approvals, approvers: Option<&[&str]>, freezes: &[(i64, i64)]| PolicyRules {
        after: None,
        exceptions: None,
        weekly_freezes: None,
        automatic: None,
        approvals,
        min_plan: None,
        approvers: approvers.map(|all| all.iter().map(|id| UserId::parse(id).expect("an id")).collect()),
        freezes: freezes
            .iter()
            .map(|(from, until)| Freeze {
                from: Timestamp(*from),
                reason: Reason::parse("r").expect("text"),
                until: Timestamp(*until),
            })
            .collect(),
    };
    let old = rules(1, Some(&["a", "b"]), &[(0, 5), (8, 20), (30, 40)]);
    let check = |new: PolicyRules| new.is_as_strict_as(&old, &environment("p0", "prod").name, Timestamp(10));

    assert!(check(old.clone()));
    assert!(
        check(rules(2, Some(&["a", "b"]), &[(10, 15), (15, 20), (25, 45)])),
        "the past is free, and freezes join"
    );
    assert!(check(rules(1, Some(&["a"]), &[(0, 50)])));

    assert!(!check(rules(0, Some(&["a"]), &[(0, 50)])));
    assert!(!check(rules(2, Some(&["a", "c"]), &[(0, 50)])));
    assert!(!check(rules(2, None, &[(0, 50)])));
    assert!(!check(rules(2, Some(&["a", "b"]), &[(10, 15), (16, 50)])), "a millisecond without a freeze");
    assert!(!check(rules(2, Some(&["a", "b"]), &[(10, 39)])));
    assert!(!check(PolicyRules { automatic: Some(true), ..old.clone() }));
}
