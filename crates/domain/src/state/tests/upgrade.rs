//! The upgrade of old states, and what the activation of format 7 does to a rollout with thresholds.

use super::*;
use crate::{
    ApiKeyId, ChangeCommand, ChangeRequest, ChangeRequestId, ClusterBootstrap, ClusterId, CohortPlacement,
    CohortTag, CohortWave, Digest, FORMAT_VERSION_MAX, FORMAT_VERSION_MIN, InstanceName, KeyLabel, Labels,
    NewApiKey, PlanStage, RequestTerms, RolloutAction, RolloutCommand, RolloutPlan, Submission,
};
use std::collections::BTreeSet;

/// A cluster that was bootstrapped at the time `at`. The first release did so at the time 0.
fn cluster(active_version: u32, at: i64) -> State {
    let admin_key = NewApiKey {
        id: ApiKeyId::parse("admin").expect("an id"),
        name: KeyLabel::parse("admin").expect("a label"),
        hash: Digest::default(),
        prefix: String::new(),
        permissions: BTreeSet::new(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    let cluster_id = ClusterId::parse("old").expect("an id");
    let bootstrap = Command::Bootstrap(ClusterBootstrap { cluster_id, admin_key, active_version });
    let mut state = State::default();
    state.apply(&by(Actor::System, bootstrap, at));
    state
}

fn upgrade_commands(mut state: State) -> Vec<Command> {
    let mut commands = Vec::new();
    while state.needs_upgrade() {
        let command = state.upgrade_command(FORMAT_VERSION_MAX);
        accept(&mut state, command.clone());
        commands.push(command);
        assert!(commands.len() <= 2, "{commands:?}");
    }
    commands
}

#[test]
fn only_states_from_before_the_previous_release_need_an_upgrade() {
    let activate = || Command::ActivateVersion { version: FORMAT_VERSION_MAX };
    assert_eq!(upgrade_commands(cluster(1, 0)), [Command::Migrate, activate()]);
    for version in 1..FORMAT_VERSION_MIN {
        assert_eq!(upgrade_commands(cluster(version, 1)), [activate()], "format {version}");
    }
    assert_eq!(upgrade_commands(cluster(FORMAT_VERSION_MIN, 1)), []);
    assert_eq!(upgrade_commands(State::default()), [], "it is still to be bootstrapped");
}

fn id() -> ChangeRequestId {
    ChangeRequestId { project: project("p"), number: 1 }
}

fn request(state: &State) -> &ChangeRequest {
    state.change(&id()).expect("a request")
}

fn stepped(state: &State) -> Revision {
    request(state).rollout.as_ref().expect("a rollout").stepped
}

fn step(action: RolloutAction) -> Command {
    Command::Rollout(RolloutCommand { id: id(), action })
}

/// A rollout of format 3 whose threshold covers every instance.
fn rolling_by_threshold() -> State {
    let mut state = cluster(3, 1);
    accept(&mut state, create_project("p"));
    let write = put(&config("p", "default", "k"), BindingChange::Keep, None, Precondition::Any);
    let plan = Some(RolloutPlan::new(vec![PlanStage::new(50, 60)]));
    let terms = RequestTerms { plan, ..RequestTerms::default() };
    let today = Submission::new(write.clone(), Message::default(), terms, None);
    let old = Submission { has_cohort_rules: false, direction: None, rules_version: 0, ..today };
    accept(&mut state, Command::Change(ChangeCommand::Submit(old)));
    accept(&mut state, Command::Change(ChangeCommand::Apply { id: id(), command: Box::new(write) }));

    let placement = CohortPlacement { after: stepped(&state), stage: 0, threshold: u64::MAX, expected: 1 };
    accept(&mut state, step(RolloutAction::Place(placement)));
    state
}

#[test]
fn a_rollout_with_thresholds_keeps_its_cohort_until_format_7_restarts_it() {
    let name = InstanceName::parse("web-1").expect("a name");
    let is_covered = |state: &State| request(state).covers(CohortTag(1), &name, &Labels::new(), false);
    let admit = |state: &State| {
        let admitted = [(CohortTag(1), crate::CohortSeat::default())].into();
        step(RolloutAction::Admit(Box::new(CohortWave {
            after: stepped(state),
            admitted,
            ..CohortWave::default()
        })))
    };

    let mut state = rolling_by_threshold();
    accept(&mut state, Command::ActivateVersion { version: 6 });
    assert!(request(&state).awaits_upgrade() && is_covered(&state));
    let early = admit(&state);
    reject(&mut state, early);

    let activation = state.apply(&by_system(Command::ActivateVersion { version: 7 }));
    assert!(request(&state).is_rolling() && !request(&state).awaits_upgrade() && !is_covered(&state));
    assert_eq!(state.rollout_mark(&environment("p", "default")), state.revision(), "watchers are told");
    let record = activation.audit.expect("it is accepted").record;
    assert!(record.contains("rollout.start"), "{record}");

    let wave = admit(&state);
    accept(&mut state, wave);
    assert!(is_covered(&state));
}
