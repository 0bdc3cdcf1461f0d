//! The life of join tokens and enrolments in the state: what each ending leaves behind.

use super::*;
use crate::{
    Actor, ApiKeyId, ClusterBootstrap, ClusterId, Command, DisplayName, FORMAT_VERSION_MAX, KeyLabel,
    KeyRotation, NewApiKey, Outcome, Permission, ProjectName, Proposal, Provenance, Rejection, RequestId,
    Restore, State,
};

/// When the tokens of these tests expire.
const EXPIRY: i64 = 10_000;

fn project() -> ProjectName {
    ProjectName::parse("shop").expect("a name")
}

fn key(id: &str) -> KeyRef {
    KeyRef { project: Some(project()), id: ApiKeyId::parse(id).expect("an id") }
}

fn name(text: &str) -> InstanceName {
    InstanceName::parse(text).expect("a name")
}

fn new_key(id: &str) -> NewApiKey {
    NewApiKey {
        id: key(id).id,
        name: KeyLabel::parse(id).expect("a label"),
        hash: Digest::of(&[id.as_bytes()]),
        prefix: String::new(),
        permissions: [Permission::DocumentRead].into(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    }
}

fn apply(state: &mut State, actor: Actor, command: Command, at: i64) -> Result<(), Rejection> {
    let request_id = RequestId::parse("req").expect("an id");
    let provenance = Provenance::default();
    let at = Timestamp(at);
    let proposal =
        Proposal { command, actor, request_id, at, idempotency: None, user_rights: None, provenance };
    match state.apply(&proposal).outcome {
        Outcome::Rejected { rejection, .. } => Err(rejection),
        Outcome::Accepted { .. } | Outcome::Replayed { .. } => Ok(()),
    }
}

fn run(state: &mut State, command: Command) {
    apply(state, Actor::System, command, 1).expect("the command is accepted");
}

fn creation(id: &str, uses: u32, expiry: i64) -> Command {
    let terms = Box::new(EnrolmentTerms::Join(JoinTerms::new(uses, Timestamp(expiry))));
    let key = Box::new(new_key(id));
    let labels = Labels::new();
    Command::Enrolment(EnrolmentCommand::Create { project: project(), key, labels, terms })
}

fn enrol(state: &mut State, token: &str, instance: &str, public_key: &str, at: i64) -> Result<(), Rejection> {
    let command = EnrolmentCommand::Enrol {
        project: project(),
        name: name(instance),
        public_key: public_key.to_owned(),
    };
    apply(state, Actor::ApiKey(key(token)), Command::Enrolment(command), at)
}

/// The token `spent` has enrolled `a`; `half` has enrolled `b` and has one use left; `unused` has enrolled nobody.
fn three_tokens() -> State {
    let mut state = State::default();
    let cluster_id = ClusterId::parse("old").expect("an id");
    let bootstrap =
        ClusterBootstrap { cluster_id, admin_key: new_key("admin"), active_version: FORMAT_VERSION_MAX };
    run(&mut state, Command::Bootstrap(bootstrap));
    run(&mut state, Command::CreateProject { name: project(), display_name: DisplayName::default() });
    for (id, uses) in [("spent", 1), ("half", 2), ("unused", 1)] {
        run(&mut state, creation(id, uses, EXPIRY));
    }
    enrol(&mut state, "spent", "a", "key of a", 1).expect("a use is left");
    enrol(&mut state, "half", "b", "key of b", 1).expect("a use is left");
    state
}

/// Checks the ids of the tokens, which must be those of the project's keys too, and the names of the instances.
#[track_caller]
fn check(state: &State, tokens: &[&str], instances: &[&str]) {
    let project = project();
    assert_eq!(state.enrolment_rules.keys().map(|key| key.id.as_str()).collect::<Vec<_>>(), tokens);
    assert_eq!(state.api_keys(Some(&project)).map(|key| key.key.id.as_str()).collect::<Vec<_>>(), tokens);
    assert_eq!(state.enrolled.keys().map(|id| id.name.as_str()).collect::<Vec<_>>(), instances);
}

#[test]
fn each_refusal_of_an_enrolment_names_its_cause() {
    use EnrolmentRefusal as R;
    let mut state = three_tokens();
    for (token, instance, public_key, at, refusal) in [
        ("spent", "a", "key of a", EXPIRY, R::Repeated(name("a"))),
        ("spent", "a", "other", 1, R::Spent),
        ("spent", "c", "other", EXPIRY, R::Spent),
        ("half", "c", "other", EXPIRY, R::Expired(Timestamp(EXPIRY))),
        ("half", "b", "other", 1, R::NameTaken { name: name("b"), by_same_token: true }),
        ("unused", "b", "key of b", 1, R::NameTaken { name: name("b"), by_same_token: false }),
        ("missing", "c", "other", 1, R::UnknownToken),
    ] {
        assert_eq!(
            enrol(&mut state, token, instance, public_key, at),
            Err(refusal.into()),
            "{token} {instance}"
        );
    }
    check(&state, &["half", "spent", "unused"], &["b", "a"]);
}

#[test]
fn a_token_goes_once_nothing_needs_it() {
    let mut state = three_tokens();
    let deregistration =
        |text| Command::Enrolment(EnrolmentCommand::Deregister { project: project(), name: name(text) });
    run(&mut state, deregistration("a"));
    check(&state, &["half", "unused"], &["b"]);
    apply(&mut state, Actor::System, creation("later", 1, 2 * EXPIRY), EXPIRY).expect("a new token");
    check(&state, &["half", "later"], &["b"]);
    apply(&mut state, Actor::System, deregistration("b"), EXPIRY).expect("it is enrolled");
    check(&state, &["later"], &[]);
}

#[test]
fn revoking_the_key_or_deleting_the_project_leaves_nothing() {
    let mut state = three_tokens();
    let rotation =
        KeyRotation { key: key("half"), hash: Digest::default(), prefix: String::new(), overlap_ms: 0 };
    let rotated = apply(&mut state, Actor::System, Command::RotateApiKey(rotation), 1);
    assert_eq!(rotated, Err(EnrolmentRefusal::NoSecret.into()));
    run(&mut state, Command::RevokeApiKey { key: key("half") });
    check(&state, &["spent", "unused"], &["a"]);
    run(&mut state, Command::DeleteProject { name: project() });
    check(&state, &[], &[]);
}

#[test]
fn a_restore_voids_join_tokens_and_keeps_enrolments() {
    let mut state = three_tokens();
    let cluster_id = ClusterId::parse("new").expect("an id");
    let request_id = RequestId::parse("r").expect("an id");
    let restore = Restore {
        cluster_id,
        admin_key: new_key("next"),
        at: Timestamp(2),
        request_id,
        invalid: Vec::new(),
        revocations: crate::LostRevocations::default(),
    };
    state.restore(&restore).expect("another cluster");
    check(&state, &["half", "spent"], &["b", "a"]);
    for token in ["half", "unused"] {
        assert_eq!(
            enrol(&mut state, token, "c", "other", 3),
            Err(EnrolmentRefusal::UnknownToken.into()),
            "{token}"
        );
    }
}
