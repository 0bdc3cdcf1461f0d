//! Bodies of alerts.

use application::{RequestRemedy, SuspectRequest, SuspectUndo, VisibleAlert, VisibleHarm, VisibleSuspect};
use domain::ConfigId;
use guardian_api::{AlertBody, HarmBody, SuspectChangeBody, SuspectRequestBody, SuspectUndoBody};
use std::collections::BTreeMap;

pub(crate) fn alert_body(shown: &VisibleAlert) -> AlertBody {
    let alert = &shown.alert;
    AlertBody {
        id: alert.id.number,
        kind: alert.cause.kind.name().to_owned(),
        state: alert.state.name().to_owned(),
        environment: alert.cause.environment.as_ref().map(ToString::to_string),
        webhook: alert.cause.webhook,
        change_request: alert.cause.change.or_else(|| shown.harm.as_ref()?.only_request),
        message: alert.cause.message.clone(),
        actor: alert.actor.to_string(),
        count: alert.count,
        revision: alert.revision.0,
        created_at: alert.created_at.to_string(),
        updated_at: alert.updated_at.to_string(),
        acknowledged_by: alert.acknowledged_by.as_ref().map(|user| format!("user:{user}")),
        harm: shown.harm.as_ref().map(harm_body),
        names: BTreeMap::new(),
    }
}

fn harm_body(harm: &VisibleHarm) -> HarmBody {
    HarmBody {
        symptoms: harm.symptoms.iter().map(ToString::to_string).collect(),
        revisions: harm.revisions.iter().map(|revision| revision.0).collect(),
        changes: harm.changes.iter().map(suspect_body).collect(),
        changes_total: harm.changes_total as u64,
        truncated: harm.is_truncated,
        change_requests: harm.requests.iter().map(request_body).collect(),
    }
}

fn request_body(request: &SuspectRequest) -> SuspectRequestBody {
    let action = request.remedy.map(|remedy| match remedy {
        RequestRemedy::Abort => "abort",
        RequestRemedy::Undo => "undo",
    });
    SuspectRequestBody {
        id: request.id.number,
        action: action.map(str::to_owned),
        command: request.command(),
    }
}

fn suspect_body(suspect: &VisibleSuspect) -> SuspectChangeBody {
    let change = &suspect.change;
    SuspectChangeBody {
        environment: change.id.environment.to_string(),
        key: change.id.key.to_string(),
        revision: change.revision.0,
        version: change.version.0,
        change_request: change.request,
        changed_again: !suspect.is_in_force,
        undo: suspect.undo.map(|undo| undo_body(undo, &change.id)),
    }
}

fn undo_body(undo: SuspectUndo, id: &ConfigId) -> SuspectUndoBody {
    let body = |action: &str, to_version, expected_version| SuspectUndoBody {
        action: action.to_owned(),
        to_version,
        expected_version,
        command: undo.command(id),
    };
    match undo {
        SuspectUndo::Rollback { to, present } => body("rollback", Some(to.0), present.0),
        SuspectUndo::Delete { present } => body("delete", None, present.0),
        SuspectUndo::Undelete { to } => body("undelete", Some(to.0), 0),
    }
}
