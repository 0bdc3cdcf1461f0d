//! `guardian api-key create`, with the permissions for instances and pipelines.

use super::owner::{ALL_PROJECTS, KeyOwnerArg, with_advice};
use super::{instance_variables, monitor_settings};
use crate::change::DirectChangeArgs;
use crate::complete;
use crate::invocation::Invocation;
use crate::noun::scope;
use crate::noun::shown_once::{ShownOnce, if_lost};
use clap::Args;
use guardian_client::api::{ApiKeyRequestBody, Code, CreatedApiKeyBody, PERMISSIONS, operations};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;

/// Stands for every permission.
pub(super) const ALL: &str = "all";
const WITHOUT_REPORTS: &str = "if you lack fleet:instance:report, add --permission config:document:read, for a key whose readers test no rollout";
/// What an instance needs to take part in rollouts. A key has these unless others are named.
const INSTANCE_PERMISSIONS: [&str; 2] = ["config:document:read", "fleet:instance:report"];
/// What `plan` and `apply` need for a folder whose environments exist.
const PIPELINE_PERMISSIONS: [&str; 7] = [
    "change:request:propose",
    "config:document:delete",
    "config:document:read",
    "config:document:write",
    "config:schema:read",
    "config:schema:write",
    "project:environment:read",
];

/// `guardian api-key create`.
#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option")]
pub struct CreateArgs {
    /// Display name
    name: String,
    /// Create a key for the platform and all projects. Needs --permission
    #[arg(long, requires = "permissions")]
    platform: bool,
    /// Permission to grant. May be repeated. With --platform, `all` grants every permission
    #[arg(long = "permission", value_name = "PERMISSION", default_values = INSTANCE_PERMISSIONS, add = complete::permissions())]
    permissions: Vec<String>,
    /// Grant the default permissions beside those of --permission, and print the variables for the application
    #[arg(long)]
    for_instance: bool,
    /// Grant what `plan` and `apply` need, beside the permissions of --permission. Such a key reaches the whole project
    #[arg(long, conflicts_with_all = ["platform", "for_instance", "for_assistant", "for_monitor", "environments", "key_prefixes"])]
    for_pipeline: bool,
    /// Create a key that only reads and proposes, for at most 30 days. A person must confirm what it proposes
    #[arg(long, conflicts_with_all = ["platform", "permissions", "for_instance"])]
    for_assistant: bool,
    /// Create a key that only sends alarms, which stop and undo changes, and print the settings for Alertmanager
    #[arg(long, conflicts_with_all = ["platform", "permissions", "for_instance", "for_assistant", "key_prefixes"])]
    for_monitor: bool,
    /// Limit the API key to this environment, as --env does. May be repeated
    #[arg(long = "only-env", value_name = "NAME", add = complete::environments())]
    environments: Vec<String>,
    /// Limit the API key to configs with this key prefix. May be repeated
    #[arg(long = "only-prefix", value_name = "PREFIX")]
    key_prefixes: Vec<String>,
    /// Accept requests only from this network, such as 10.1.0.0/16. May be repeated. Cannot be changed later
    #[arg(long = "only-network", value_name = "CIDR")]
    networks: Vec<String>,
    /// Expiry time, such as 2027-01-31T00:00:00Z, 90d or 'in 2 hours'. Default: never, or 30 days with --for-assistant
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future)]
    expires_at: Option<GivenTime>,
    #[command(flatten)]
    change: DirectChangeArgs,
}

pub(super) async fn create(invocation: &Invocation, mut args: CreateArgs) -> Result {
    let owner = KeyOwnerArg { platform: args.platform };
    scope::limit_to_environment(invocation, &mut args.environments)?;
    if owner.platform {
        scope::refuse_project(invocation, None, ALL_PROJECTS)?;
    } else {
        scope::warn_of_unknown(&invocation.project()?, &args.environments).await;
    }

    if args.for_monitor && args.environments.is_empty() {
        return Err(Failure::usage("--for-monitor needs the environments that the monitor watches")
            .advise("add --only-env NAME"));
    }

    if owner.platform && args.permissions == [ALL] {
        args.permissions = PERMISSIONS.iter().map(|&name| name.to_owned()).collect();
    }
    if args.for_pipeline {
        if !args.environments.is_empty() {
            return Err(Failure::usage(
                "--for-pipeline makes a key for the whole project, because schemas belong to it",
            )
            .advise("leave out --env"));
        }
        // Without --permission, the list has the defaults for an instance, which are not meant for a pipeline.
        if args.permissions == INSTANCE_PERMISSIONS {
            args.permissions.clear();
        }
    }
    let preset = INSTANCE_PERMISSIONS.iter().filter(|_| args.for_instance);
    for needed in preset.chain(PIPELINE_PERMISSIONS.iter().filter(|_| args.for_pipeline)) {
        if !args.permissions.iter().any(|given| given == needed) {
            args.permissions.push((*needed).to_owned());
        }
    }

    let has_no_permissions = args.for_assistant || args.for_monitor;
    let has_defaults = !has_no_permissions && args.permissions == INSTANCE_PERMISSIONS;
    let some = |list: Vec<String>| if list.is_empty() { None } else { Some(list) };
    let permissions = if has_no_permissions { Vec::new() } else { args.permissions };
    let mut body = ApiKeyRequestBody::new(args.name, permissions);
    body.assistant = args.for_assistant;
    body.monitor = args.for_monitor;
    body.environments = some(args.environments);
    body.key_prefixes = some(args.key_prefixes);
    body.networks = some(args.networks);
    body.expires_at = args.expires_at.map(|time| time.announce().to_owned());

    let call = owner.request(
        invocation,
        operations::create_platform_api_key(&body),
        operations::create_api_key(&body),
    )?;
    let platform = if owner.platform { " --platform" } else { "" };
    let advice = |id: &str| {
        if args.for_assistant {
            return format!("create another key, and revoke this one: guardian api-key revoke {id}");
        }
        format!(
            "if `guardian api-key list{platform}` shows the key, get a new secret: guardian api-key rotate {id}{platform} \
             --overlap 0"
        )
    };
    let made = invocation.make(call, &args.change.into()).await.map_err(|failure| match failure.code {
        Some(Code::GrantExceedsOwn) if has_defaults => with_advice(failure, WITHOUT_REPORTS),
        _ => if_lost(failure, advice),
    })?;
    let Some(answer) = made else { return Ok(()) };

    let key: CreatedApiKeyBody = answer.json()?;
    ShownOnce { name: &key.item.id, raw: key.key.expose(), text: &secret_text(&key) }
        .print(&invocation.out, &key)?;
    if args.for_instance && !owner.platform && invocation.out.is_text() {
        instance_variables::print(invocation, &key).await?;
    }
    if args.for_monitor && invocation.out.is_text() {
        monitor_settings::print(invocation, &key)?;
    }
    Ok(())
}

pub(super) fn secret_text(key: &CreatedApiKeyBody) -> String {
    format!("API key {}. Its secret is shown only now:\n{}", key.item.id, key.key.expose())
}
