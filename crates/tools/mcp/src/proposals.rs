//! The tools `preview` and `propose`. Both send the same request, so a preview shows what a proposal would do.

use crate::answer::{ToolResult, fitted};
use crate::arguments::{ToolArguments, usage};
use crate::reads::diffs;
use crate::session::AssistantProject;
use guardian_client::api::{
    BindingBody, BindingField, ConfigPut, Document, EffectBody, ImpactBody, RollbackBody, operations,
};
use guardian_client::{Call, CallPrecondition, Error};
use serde::Deserialize;
use serde_json::json;

const UNCHANGED: &str = "This would change nothing, so there is nothing to propose.";

/// The members that a dry run adds to the response of any change.
#[derive(Deserialize)]
struct TriedChange {
    #[serde(default)]
    effects: Vec<EffectBody>,
    impact: Option<ImpactBody>,
}

pub(crate) async fn preview(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let tried: TriedChange = change(project, arguments)?.query("dry_run", true).json().await?;
    let mut answer = fitted(&json!({"effects": diffs(&tried.effects), "impact": tried.impact}));
    answer["note"] = "This is a preview. Nothing was stored or proposed.".into();
    Ok(answer)
}

pub(crate) async fn propose(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let request = match change(project, arguments)?.send().await {
        Err(Error::Proposed(request)) => request,
        sent => return Ok(sent.map(|_| json!({"note": UNCHANGED}))?),
    };

    let id = request.id;
    let mut answer = fitted(&json!({"impact": request.impact}));
    answer["change_request"] = id.into();
    answer["link"] = project.link(&request.console_path).into();
    if let Some(rollout) = request.locked_by {
        let warning =
            format!("It cannot be confirmed while change request {rollout} rolls out on the same config.");
        answer["warning"] = warning.into();
    }
    answer["note"] = format!(
        "Nothing is live. A person must confirm this proposal at the link, or with `guardian change confirm {id} -p {}`. \
         It then meets the usual policy as that person's request.",
        project.name
    )
    .into();
    Ok(answer)
}

/// The request that proposes the change.
fn change(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult<Call> {
    let action = arguments.needed_text("action")?;
    refuse_idle_arguments(action, arguments)?;

    let call = if action == "undo" {
        project.request(operations::undo_change(arguments.needed_number("change_request")?)).untyped()
    } else {
        config_change(project, action, arguments)?
    };
    Ok(call.query("propose", true).query("message", arguments.needed_text("message")?))
}

fn config_change(
    project: &AssistantProject<'_>,
    action: &str,
    arguments: &ToolArguments,
) -> ToolResult<Call> {
    let environment = project.environment(arguments.needed_text("environment")?);
    let key = arguments.needed_text("key")?;
    let json = || -> ToolResult<Document> {
        let text = arguments.needed_text("json")?;
        if exact_json::PasswordMask::is_in(text) {
            return Err(usage(
                "json has (hidden), which stands for a password. Change only other values; a person must change a text \
                 that has a password",
            ));
        }
        serde_json::from_str(text).map_err(|error| usage(format!("json is not JSON: {error}")))
    };
    let patch = |media_type| -> ToolResult<Call> {
        Ok(environment
            .request(operations::patch_config(key))
            .untyped()
            .bytes(media_type, json()?.as_str().into()))
    };

    let call = match action {
        "merge_patch" => patch("application/merge-patch+json")?,
        "json_patch" => patch("application/json-patch+json")?,
        "delete" => environment.request(operations::delete_config(key)).untyped(),
        "create" => {
            let mut body = ConfigPut::new(json()?);
            if let Some(name) = arguments.text("schema") {
                body.schema = BindingField::Named(BindingBody::new(name));
            }
            environment.request(operations::put_config(key, &body)).untyped()
        }
        _ => {
            let body = RollbackBody::new(arguments.needed_number("to_version")?);
            environment.request(operations::rollback_config(key, &body)).untyped()
        }
    };

    // A deleted config has no tag, and can still be rolled back.
    match (arguments.text("version_tag"), action) {
        (None, "create" | "roll_back") => Ok(call.precondition(CallPrecondition::Absent)),
        (None, _) => Err(usage("the argument version_tag is missing; read_config returns it")),
        (Some(tag), _) if !tag.bytes().all(|byte| byte.is_ascii_graphic()) => {
            Err(usage("version_tag must be exactly as read_config has returned it"))
        }
        (Some(tag), _) => Ok(call.header("If-Match", format_args!("\"{}\"", tag.trim_matches('"')))),
    }
}

/// Refuses an argument that the action would ignore, because the model then means another change.
fn refuse_idle_arguments(action: &str, arguments: &ToolArguments) -> ToolResult<()> {
    let used: &[&str] = match action {
        "undo" => &["change_request"],
        "create" => &["environment", "key", "json", "schema"],
        "delete" => &["environment", "key", "version_tag"],
        "roll_back" => &["environment", "key", "version_tag", "to_version"],
        _ => &["environment", "key", "version_tag", "json"],
    };
    match arguments.names().find(|name| !used.contains(name) && !["action", "message"].contains(name)) {
        Some(name) => Err(usage(format!("{action} does not take {name}; it takes {}", used.join(", ")))),
        None => Ok(()),
    }
}
