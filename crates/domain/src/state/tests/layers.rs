//! Environments with a base: accepted trees and layers, and changes whose check is outdated.

use super::steps::{CommandRecipe, layered_steps};
use super::*;
use crate::limits::{ENVIRONMENTS_PER_CHAIN_MAX, ENVIRONMENTS_PER_TREE_MAX};
use crate::{
    Binding, DeletionRequest, EnvironmentDefinition, LayerMode, LayerTag, Limit, ProjectUpdate, Quotas,
    Receipt, Version,
};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::ops::Bound;

/// A command that defines the environment with this base. `expected` is 0 to create the environment.
pub(super) fn defined(name: &str, expected: u64, base: Option<&str>) -> Command {
    Command::DefineEnvironment(EnvironmentDefinition {
        id: environment("p", name),
        expected: Version(expected),
        base: base.map(|base| environment("p", base).name),
        is_abstract: false,
        description: crate::Description::default(),
        inherits_secrets: false,
        policy: None,
    })
}

pub(super) fn layered(checked: Revision, command: Command) -> Command {
    Command::Layered { checked, command: Box::new(command), overwrites: None, segments: None }
}

/// A put of a layer as the use case proposes it, checked on the current state.
pub(super) fn layer(state: &State, environment: &str, mode: LayerMode, expected: Precondition) -> Command {
    let mut command = put(&config("p", environment, "a"), BindingChange::Keep, None, expected);
    if let Command::PutConfig { write, .. } = &mut command {
        write.mode = mode;
    }
    layered(state.revision(), command)
}

/// A project in which `staging` and `prod` have the base `default`.
pub(super) fn tree() -> State {
    let mut state = State::default();
    accept(&mut state, create_project("p"));
    for name in ["staging", "prod"] {
        let checked = state.revision();
        accept(&mut state, layered(checked, defined(name, 0, Some("default"))));
    }
    state
}

#[track_caller]
fn refuses_tree(state: &mut State, command: Command, expected: &Rejection) {
    let checked = state.revision();
    assert_eq!(reject(state, layered(checked, command)), *expected);
}

#[test]
fn a_base_exists_and_makes_no_cycle() {
    let mut state = tree();
    let id = |name| environment("p", name);
    refuses_tree(&mut state, defined("new", 0, Some("no")), &Rejection::BaseUnknown(id("no")));
    refuses_tree(&mut state, defined("default", 1, Some("prod")), &Rejection::BaseCycle(id("default")));
    refuses_tree(&mut state, defined("prod", 1, Some("prod")), &Rejection::BaseCycle(id("prod")));
    refuses_tree(&mut state, defined("prod", 0, None), &Rejection::EnvironmentExists(id("prod")));
    let conflict =
        Rejection::EnvironmentVersionConflict { id: id("prod"), expected: Version(2), current: Version(1) };
    refuses_tree(&mut state, defined("prod", 2, None), &conflict);
    let by = vec![id("prod").name, id("staging").name];
    let deleted = Command::DeleteEnvironment { id: id("default") };
    refuses_tree(&mut state, deleted, &Rejection::EnvironmentIsBase { id: id("default"), by });
}

#[test]
fn chains_and_trees_have_limits() {
    let mut state = tree();
    let reached = |limit, max: usize| Rejection::LimitReached { limit, max: max as u64 };
    for (name, base) in [("three", "prod"), ("four", "three")] {
        let checked = state.revision();
        accept(&mut state, layered(checked, defined(name, 0, Some(base))));
    }
    let too_long = reached(Limit::EnvironmentsPerChain, ENVIRONMENTS_PER_CHAIN_MAX);
    refuses_tree(&mut state, defined("five", 0, Some("four")), &too_long);
    // The environments above `prod` move with it, so they count towards the chain length.
    refuses_tree(&mut state, defined("prod", 1, Some("staging")), &too_long);
    for n in 5..ENVIRONMENTS_PER_TREE_MAX {
        let checked = state.revision();
        accept(&mut state, layered(checked, defined(&format!("e{n}"), 0, Some("default"))));
    }
    let too_many = reached(Limit::EnvironmentsPerTree, ENVIRONMENTS_PER_TREE_MAX);
    refuses_tree(&mut state, defined("last", 0, Some("default")), &too_many);
    let checked = state.revision();
    accept(&mut state, layered(checked, defined("e5", 1, Some("prod"))));
}

#[test]
fn merging_and_hiding_need_a_base_with_the_config() {
    let mut state = tree();
    let own = |name| config("p", name, "a");
    for mode in [LayerMode::Merge, LayerMode::Hide] {
        let command = layer(&state, "default", mode, Precondition::Any);
        assert_eq!(reject(&mut state, command), Rejection::BaseRequired(own("default")));
    }
    let hidden = layer(&state, "prod", LayerMode::Hide, Precondition::Any);
    assert_eq!(reject(&mut state, hidden), Rejection::ConfigNotFound(own("default")));
    let merged = layer(&state, "prod", LayerMode::Merge, Precondition::Absent);
    accept(&mut state, merged);
    refuses_tree(&mut state, defined("prod", 1, None), &Rejection::BaseRequired(own("prod")));
}

#[test]
fn preconditions_count_inherited_configs() {
    let mut state = tree();
    let base = layer(&state, "default", LayerMode::Replace, Precondition::Absent);
    let revision = accept(&mut state, base);
    let tag = LayerTag { version: Version(0), revision };
    assert_eq!(state.layer_tag(&config("p", "prod", "a")), Some(tag));
    let refused = |state: &mut State, expected| {
        let command = layer(state, "prod", LayerMode::Merge, expected);
        matches!(reject(state, command), Rejection::VersionConflict { .. })
    };
    assert!(refused(&mut state, Precondition::Absent));
    assert!(refused(&mut state, Precondition::Version(Version(1))));
    assert!(refused(&mut state, Precondition::Tag(LayerTag { revision: Revision(1), ..tag })));
    let none = delete(&config("p", "prod", "a"));
    refuses_tree(&mut state, none, &Rejection::Inherited(config("p", "prod", "a")));
    for expected in [Precondition::Tag(tag), Precondition::Version(Version(1)), Precondition::Present] {
        let command = layer(&state, "prod", LayerMode::Merge, expected);
        accept(&mut state, command);
    }
    let checked = state.revision();
    accept(&mut state, layered(checked, delete(&config("p", "prod", "a"))));
    assert!(state.layer_tag(&config("p", "prod", "a")).is_some_and(|now| now != tag), "a deletion counts");
}

#[test]
fn a_change_of_the_base_changes_the_tag() {
    let mut state = tree();
    for (name, mode) in
        [("default", LayerMode::Replace), ("staging", LayerMode::Replace), ("prod", LayerMode::Merge)]
    {
        let command = layer(&state, name, mode, Precondition::Any);
        accept(&mut state, command);
    }
    let tag = |state: &State| state.layer_tag(&config("p", "prod", "a")).expect("a document");
    let before = tag(&state);
    let checked = state.revision();
    let revision = accept(&mut state, layered(checked, defined("prod", 1, Some("staging"))));
    assert_eq!(tag(&state), LayerTag { revision, ..before });
}

/// Receipts must stay small: thousands are stored, and an environment may have had a thousand bases.
#[test]
fn a_receipt_contains_only_the_current_base() {
    let mut state = tree();
    let checked = state.revision();
    accept(&mut state, layered(checked, defined("prod", 1, None)));
    let command = by_system(layered(state.revision(), defined("prod", 2, Some("default"))));
    let outcome = state.apply(&command).outcome;
    let Outcome::Accepted { receipt: Receipt::Environment(found), .. } = outcome else {
        panic!("{outcome:?}")
    };
    assert_eq!((found.links.len(), found.base()), (1, Some(&environment("p", "default").name)));
    let stored = state.environment(&found.id).expect("exists");
    assert_eq!((stored.links.len(), stored.base()), (3, found.base()));
}

/// When `prod` loses its base, `top` has nothing to merge with. The document of `top` changes, although no layer
/// changed.
#[test]
fn removing_a_base_below_changes_the_tag() {
    let mut state = tree();
    let base = layer(&state, "default", LayerMode::Replace, Precondition::Any);
    accept(&mut state, base);
    let checked = state.revision();
    accept(&mut state, layered(checked, defined("top", 0, Some("prod"))));
    let merged = layer(&state, "top", LayerMode::Merge, Precondition::Any);
    accept(&mut state, merged);
    let before = state.layer_tag(&config("p", "top", "a"));
    let checked = state.revision();
    accept(&mut state, layered(checked, defined("prod", 1, None)));
    assert_ne!(state.layer_tag(&config("p", "top", "a")), before);
}

/// The check of a layer becomes outdated when something that it depends on changes, and only then.
#[test]
fn only_relevant_changes_outdate_a_check() {
    let follow = || BindingChange::Set(Some(Binding { schema: schema("p", "s0").name, pinned: None }));
    let mut state = tree();
    accept(&mut state, create_schema(&schema("p", "s0")));
    accept(&mut state, create_schema(&schema("p", "s1")));
    let checked = state.revision();
    let bound = put(&config("p", "default", "a"), follow(), None, Precondition::Absent);
    accept(&mut state, layered(checked, bound));

    let write = layer(&state, "prod", LayerMode::Merge, Precondition::Any);
    let now = |state: &State, command| layered(state.revision(), command);
    let other_key = put(&config("p", "default", "b"), BindingChange::Keep, None, Precondition::Absent);
    let beside = put(&config("p", "staging", "a"), BindingChange::Keep, None, Precondition::Any);
    let below = put(&config("p", "default", "a"), BindingChange::Keep, None, Precondition::Any);

    for (what, concerns) in [
        (now(&state, other_key), false),
        (now(&state, beside), false),
        (update_schema(&schema("p", "s1"), state.revision()), false),
        (now(&state, below), true),
        (now(&state, delete(&config("p", "default", "a"))), true),
        (update_schema(&schema("p", "s0"), state.revision()), true),
        (now(&state, defined("prod", 1, None)), true),
        (now(&state, defined("top", 0, Some("prod"))), true),
    ] {
        let mut state = state.clone();
        accept(&mut state, what.clone());
        let outcome = state.apply(&by_system(write.clone())).outcome;
        let is_refused = matches!(
            outcome,
            Outcome::Rejected { rejection: Rejection::LayersChanged(_) | Rejection::BaseRequired(_), .. }
        );
        assert_eq!(is_refused, concerns, "{what:?}: {outcome:?}");
    }
}

/// The check of a new schema version becomes outdated when a document that inherits the binding changes or appears.
#[test]
fn a_schema_is_checked_against_inherited_documents() {
    let follow = || BindingChange::Set(Some(Binding { schema: schema("p", "s0").name, pinned: None }));
    let mut state = tree();
    accept(&mut state, create_schema(&schema("p", "s0")));
    let bound =
        layered(state.revision(), put(&config("p", "default", "a"), follow(), None, Precondition::Absent));
    let checked = accept(&mut state, bound);
    let outdated = Rejection::BoundDocumentsChanged(schema("p", "s0"));
    let above = layer(&state, "prod", LayerMode::Merge, Precondition::Any);
    for what in [above, layered(checked, defined("top", 0, Some("prod")))] {
        let mut state = state.clone();
        accept(&mut state, what);
        assert_eq!(reject(&mut state, update_schema(&schema("p", "s0"), checked)), outdated);
    }
    accept(&mut state, update_schema(&schema("p", "s0"), checked));
}

#[test]
fn a_hold_lets_only_its_request_change_layers() {
    let mut state = tree();
    let held = by(Actor::System, Command::HoldLayers { project: project("p"), hold: true }, 1000);
    let holder = Proposal { request_id: RequestId::parse("holder").expect("an id"), ..held };
    assert!(matches!(state.apply(&holder).outcome, Outcome::Accepted { .. }));
    let command = layer(&state, "prod", LayerMode::Replace, Precondition::Any);
    assert_eq!(reject(&mut state, command.clone()), Rejection::LayersHeld(project("p")));
    let own = Proposal { command: command.clone(), ..holder };
    assert!(matches!(state.clone().apply(&own).outcome, Outcome::Accepted { .. }));
    let later = by(Actor::System, command, 1000 + crate::limits::SCHEMA_HOLD_MS);
    assert!(matches!(state.apply(&later).outcome, Outcome::Accepted { .. }), "a hold expires");
}

#[test]
fn a_quota_limits_inherited_documents() {
    let mut state = tree();
    let quotas = Quotas { effective_documents: Some(3), ..Quotas::default() };
    let command = Command::ChangeProject(ProjectUpdate {
        name: project("p"),
        display_name: None,
        quotas: Some(quotas),
        retention: None,
        kept: crate::KeptFields::NONE,
    });
    accept(&mut state, command);
    // One layer in the base counts for three environments.
    let first = layer(&state, "default", LayerMode::Replace, Precondition::Absent);
    accept(&mut state, first);
    let second = put(&config("p", "default", "b"), BindingChange::Keep, None, Precondition::Absent);
    let quota = |used| Rejection::QuotaExceeded {
        project: project("p"),
        limit: Limit::EffectiveDocuments,
        max: 3,
        used,
    };
    refuses_tree(&mut state, second, &quota(3));
    refuses_tree(&mut state, defined("more", 0, Some("default")), &quota(3));
}

/// A simple reference implementation: the layers of a config, from its environment down through the bases.
fn naive(state: &State, id: &ConfigId) -> Vec<ConfigId> {
    let Some(environment) = state.environment(&id.environment_id()) else { return Vec::new() };
    let below = || {
        let base = environment.base()?;
        Some(naive(state, &ConfigId { environment: base.clone(), ..id.clone() }))
    };
    match state.config(id).map(|config| config.mode) {
        None => below().unwrap_or_default(),
        Some(LayerMode::Hide) => Vec::new(),
        Some(LayerMode::Replace) => vec![id.clone()],
        Some(LayerMode::Merge) => std::iter::once(id.clone()).chain(below().unwrap_or_default()).collect(),
    }
}

fn run(steps: &[CommandRecipe], mut check: impl FnMut(&State, &Proposal<Command>, &State, bool)) -> State {
    let mut state = State::default();
    for (number, step) in steps.iter().enumerate() {
        let before = state.clone();
        let proposal = step.proposal(&state, number);
        let accepted = state.apply(&proposal).committed.is_some();
        check(&before, &proposal, &state, accepted);
    }
    state
}

proptest! {
    #[test]
    fn trees_and_layers_stay_sound(steps in layered_steps()) {
        let state = run(&steps, |_, _, _, _| ());
        for project in ["p0", "p1"].map(super::project) {
            let mut inherited = 0;
            for environment in state.environments(&project) {
                let chain = state.chain(&environment.id);
                prop_assert!(chain.len() <= ENVIRONMENTS_PER_CHAIN_MAX);

                let layers = || state.configs_from(&environment.id, Bound::Unbounded);
                let gone = state.retired_configs_from(&environment.id, Bound::Unbounded);
                let changed = layers().map(|layer| layer.revision).chain(gone.map(|(_, gone)| gone.revision));
                let totals = state.layer_totals(&environment.id);
                prop_assert_eq!(totals.live, layers().count() as u64);
                prop_assert_eq!(totals.changed, changed.max().unwrap_or_default());
                let needing = layers().find(|layer| !layer.mode.is_replace()).map(|layer| &layer.id);
                prop_assert_eq!(state.needs_base(&environment.id), needing);

                let since = Revision(state.revision().0 / 2);
                let all = state.all_configs(&project).map(|(id, _)| id);
                let newer = all.filter(|id| state.layer_changed(id) > Some(since));
                let newer = newer.filter(|id| id.environment == environment.id.name).map(|id| &id.key);
                let found: BTreeSet<_> = state.keys_changed_after(&environment.id, since).collect();
                let newer: BTreeSet<_> = newer.collect();
                prop_assert_eq!(found, newer);

                for (n, below) in chain.iter().enumerate() {
                    prop_assert!(state.environment(below).is_some() && !chain[n + 1..].contains(below));
                    prop_assert!(state.subtree(below).contains(&environment.id));
                }
                for layer in state.configs_from(&environment.id, Bound::Unbounded) {
                    prop_assert!(layer.mode.is_replace() || environment.base().is_some());
                    inherited += state.subtree(&environment.id).len() as u64 - 1;
                }

                for key in state.layer_keys(&chain, Bound::Unbounded) {
                    let project = project.clone();
                    let name = environment.id.name.clone();
                    let id = ConfigId { project, environment: name, key: key.clone() };
                    let found: Vec<_> = state.stack(&id).layers.iter().map(|layer| layer.id.clone()).collect();
                    prop_assert_eq!(found, naive(&state, &id));
                }
            }
            prop_assert_eq!(state.usage(&project).inherited, inherited);
        }
    }

    /// The tag of an effective document changes whenever its layers do.
    #[test]
    fn a_tag_identifies_one_document(steps in layered_steps()) {
        run(&steps, |before, proposal, after, _| {
            for environment in ["default", "prod", "top"] {
                let id = config("p0", environment, "a");
                let versions = |state: &State| -> Vec<_> {
                    state.stack(&id).layers.iter().map(|layer| (layer.id.clone(), layer.version)).collect()
                };
                let same = versions(before) == versions(after);
                let tags = (before.layer_tag(&id), after.layer_tag(&id));
                assert!(same || tags.0 != tags.1, "{proposal:?}: {tags:?}");
            }
        });
    }

    /// A change in a layered environment is accepted only if nothing above or below it has changed since its check.
    #[test]
    fn accepted_layers_were_checked_on_fresh_data(steps in layered_steps()) {
        run(&steps, |before, proposal, _, accepted| {
            let (checked, command) = match &proposal.command {
                Command::Layered { checked, command, .. } => (Some(*checked), &**command),
                command => (None, command),
            };
            if !accepted {
                return;
            }
            let ids = match command {
                Command::PutConfig { write, .. } => vec![&write.id],
                Command::DeleteConfig(DeletionRequest { id, .. }) => vec![id],
                Command::Transact { operations, .. } => {
                    let writes =
                        operations.iter().filter(|operation| !matches!(operation, crate::Operation::Check { .. }));
                    writes.map(crate::Operation::id).collect()
                }
                _ => Vec::new(),
            };
            for id in ids.into_iter().filter(|id| before.is_layered(&id.environment_id())) {
                for near in before.near(&id.environment_id()) {
                    let linked = before.environment(&near).map(crate::Environment::linked);
                    let layer = ConfigId { environment: near.name, ..id.clone() };
                    assert!(linked.max(before.layer_changed(&layer)) <= checked, "{id}: {layer}");
                }
            }
        });
    }
}
