//! What a suspended project and a read-only cluster accept during an incident.

use super::{State, accept, by, config, create_project, project, put};
use crate::{
    Actor, BindingChange, BuiltInRole, ChangeCommand, Command, Grant, Outcome, Precondition, Proposal,
    Reason, Rejection, RoleName, SuspensionChange, UserId, UserRights, WebhookCommand, WebhookFormat,
    WebhookId, WebhookPatch, WebhookSecret, WebhookSettings,
};
use std::collections::BTreeSet;
use std::sync::Arc;

fn reason() -> Reason {
    Reason::parse("incident").expect("a reason")
}

fn secret() -> WebhookSecret {
    WebhookSecret::new("whsec_1".to_owned())
}

/// A suspended project with a webhook.
fn suspended(version: u32) -> (State, WebhookId) {
    let mut state = State::default();
    state.header.active_version = version;
    accept(&mut state, create_project("p"));
    let settings = WebhookSettings {
        url: "hooks.example".to_owned(),
        events: BTreeSet::new(),
        environments: BTreeSet::new(),
        format: WebhookFormat::Standard,
    };
    let create = WebhookCommand::Create { project: project("p"), settings, secret: secret() };
    accept(&mut state, Command::Webhook(create));
    accept(
        &mut state,
        Command::Suspension(SuspensionChange { project: project("p"), reason: Some(reason()) }),
    );
    let id = state.all_webhooks().next().expect("a webhook").id.clone();
    (state, id)
}

fn refusal(state: &State, role: BuiltInRole, command: &Command) -> Option<Rejection> {
    let grant = Grant {
        role: RoleName::parse(role.as_str()).expect("a name"),
        permissions: role.permissions(),
        project: (role != BuiltInRole::PlatformAdmin).then(|| project("p")),
        environments: None,
        key_prefixes: None,
    };
    let user_rights = Some(Arc::new(UserRights { grants: vec![grant], ..UserRights::default() }));
    let actor = Actor::User(UserId::parse("ann").expect("an id"));
    match state.clone().apply(&Proposal { user_rights, ..by(actor, command.clone(), 1000) }).outcome {
        Outcome::Rejected { rejection, .. } => Some(rejection),
        _ => None,
    }
}

fn patch(id: &WebhookId, enabled: bool, url: Option<&str>) -> Command {
    let patch =
        WebhookPatch { enabled: Some(enabled), url: url.map(str::to_owned), ..WebhookPatch::default() };
    Command::Webhook(WebhookCommand::Patch { id: id.clone(), patch })
}

#[test]
fn a_suspension_accepts_containment_from_its_format_version() {
    use BuiltInRole::{Admin, PlatformAdmin};
    let (state, id) = suspended(5);
    let (earlier, _) = suspended(4);
    let write = put(&config("p", "default", "db"), BindingChange::Keep, None, Precondition::Absent);
    let emergency =
        Command::Change(ChangeCommand::Emergency { reason: reason(), command: Box::new(write.clone()) });
    let rotate = Command::Webhook(WebhookCommand::Rotate { id: id.clone(), secret: secret(), overlap_ms: 0 });
    let refused = Some(Rejection::ProjectSuspended(project("p")));

    for (role, command) in
        [(Admin, patch(&id, false, None)), (Admin, rotate), (PlatformAdmin, emergency.clone())]
    {
        assert_eq!(refusal(&state, role, &command), None, "{command:?}");
        assert_eq!(refusal(&earlier, role, &command), refused, "{command:?}");
    }
    for (role, command) in [
        (Admin, patch(&id, true, None)),
        (Admin, patch(&id, false, Some("thief.example"))),
        (Admin, emergency),
        (PlatformAdmin, write),
    ] {
        assert_eq!(refusal(&state, role, &command), refused, "{command:?}");
    }
}

#[test]
fn a_read_only_cluster_disables_webhooks_and_locks_users() {
    let (mut state, id) = suspended(5);
    accept(&mut state, Command::SetReadOnly { on: true });
    let lock = Command::SetUserLock { user: UserId::parse("bob").expect("an id"), on: true };

    assert_eq!(refusal(&state, BuiltInRole::Admin, &patch(&id, false, None)), None);
    assert_eq!(refusal(&state, BuiltInRole::PlatformAdmin, &lock), None);
    assert!(matches!(refusal(&state, BuiltInRole::Admin, &lock), Some(Rejection::Denied(_))));
}
