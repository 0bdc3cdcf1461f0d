//! `guardian api-key`.

use super::shown_once::{ShownOnce, if_lost};
use super::{instance_variables, monitor_settings, scope, whole};
use crate::change::DirectChangeArgs;
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, ago, note};
use clap::{Args, Subcommand};
use guardian_client::api::{
    ApiKeyBody, ApiKeyGrantBody, ApiKeyRequestBody, Code, CreatedApiKeyBody, KeyLeftoversBody, NoBody,
    PERMISSIONS,
};
use guardian_client::{Call, Method};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::{GivenTime, seconds};

/// Stands for every permission.
const ALL: &str = "all";
const ALL_PROJECTS: &str =
    "this gives access to all projects; for an API key of one project, leave out --platform";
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

/// `guardian api-key`.
#[derive(Debug, Subcommand)]
pub enum ApiKeyCommand {
    /// List the API keys of the project or the platform
    #[command(after_help = "Example: guardian api-key list")]
    List(KeyOwnerArg),
    /// Show an API key, without its secret
    #[command(after_help = "Example: guardian api-key get 0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f")]
    Get(IdArg),
    /// Create an API key. Its secret is printed once; `-o raw` prints only the secret
    #[command(
        after_help = "Examples:\n  guardian api-key create 'checkout in prod' --only-env prod\n  guardian api-key create 'agents in prod' --only-env prod --for-instance\n  guardian api-key create 'my assistant' --for-assistant\n  guardian api-key create alertmanager --only-env prod --for-monitor\n  guardian api-key create pipeline --for-pipeline\n  guardian api-key create 'release pipeline' --permission config:document:read --permission config:contract:write\n  guardian api-key create siem --platform --permission audit:record:read"
    )]
    Create(CreateArgs),
    /// Add permissions to an API key. Its secret stays valid
    #[command(
        after_help = "Example: guardian api-key grant 0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f config:secret:read"
    )]
    Grant(KeyGrantArgs),
    /// Replace the secret of an API key. The old secret stays valid for a while
    #[command(
        after_help = "Examples:\n  guardian api-key rotate 0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f --overlap 3600\n  guardian api-key rotate admin --platform --overlap 0"
    )]
    Rotate(RotateArgs),
    /// Revoke an API key immediately
    #[command(after_help = "Example: guardian api-key revoke 0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f")]
    Revoke(RevokeArgs),
}

/// Whose API keys a command is about.
#[derive(Args, Debug)]
pub struct KeyOwnerArg {
    /// The API keys of the platform instead of those of the project
    #[arg(long)]
    platform: bool,
}

impl KeyOwnerArg {
    /// A call of a path below the owner.
    fn call(&self, invocation: &Invocation, method: Method, path: &[&str]) -> Result<Call> {
        if self.platform {
            invocation.call(method, path)
        } else {
            let project = invocation.project().map_err(|failure| with_advice(failure, self.other_owner()))?;
            Ok(project.call(method, path))
        }
    }

    /// The advice for an API key that this owner does not have.
    fn other_owner(&self) -> &'static str {
        if self.platform {
            "for an API key of a project, leave out --platform"
        } else {
            "for an API key of the platform, such as admin, add --platform"
        }
    }
}

/// The id of an API key.
#[derive(Args, Debug)]
pub struct IdArg {
    /// Id of the API key, as `guardian api-key list` shows it
    id: String,
    #[command(flatten)]
    owner: KeyOwnerArg,
}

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
    /// Accept requests only from this network, such as 10.1.0.0/16. May be repeated
    #[arg(long = "only-network", value_name = "CIDR")]
    networks: Vec<String>,
    /// Expiry time, such as 2027-01-31T00:00:00Z, 90d or 'in 2 hours'. Default: never, or 30 days with --for-assistant
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future)]
    expires_at: Option<GivenTime>,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// `guardian api-key grant`.
#[derive(Args, Debug)]
pub struct KeyGrantArgs {
    /// Id of the API key, as `guardian api-key list` shows it
    id: String,
    #[command(flatten)]
    owner: KeyOwnerArg,
    /// Permissions to add. You must have them yourself
    #[arg(value_name = "PERMISSION", required = true, add = complete::permissions())]
    permissions: Vec<String>,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// `guardian api-key rotate`.
#[derive(Args, Debug)]
pub struct RotateArgs {
    /// Id of the API key, as `guardian api-key list` shows it
    id: String,
    #[command(flatten)]
    owner: KeyOwnerArg,
    /// How long the old secret stays valid: seconds, or a duration such as 2h. Default: a day. After a leak, 0 also
    /// ends the key's change requests, invitations and assistants
    #[arg(long, value_name = "SECONDS", value_parser = seconds::<u64>)]
    overlap: Option<u64>,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// `guardian api-key revoke`.
#[derive(Args, Debug)]
pub struct RevokeArgs {
    /// Id of the API key, as `guardian api-key list` shows it
    id: String,
    #[command(flatten)]
    owner: KeyOwnerArg,
    #[command(flatten)]
    change: DirectChangeArgs,
}

pub async fn run(invocation: &Invocation, command: ApiKeyCommand) -> Result {
    let advice = match &command {
        ApiKeyCommand::List(_) | ApiKeyCommand::Create(_) => return execute(invocation, command).await,
        ApiKeyCommand::Get(IdArg { owner, .. })
        | ApiKeyCommand::Grant(KeyGrantArgs { owner, .. })
        | ApiKeyCommand::Rotate(RotateArgs { owner, .. })
        | ApiKeyCommand::Revoke(RevokeArgs { owner, .. }) => owner.other_owner(),
    };
    execute(invocation, command).await.map_err(|failure| match failure.code {
        Some(Code::ApiKeyNotFound | Code::ProjectNotFound) => with_advice(failure, advice),
        _ => failure,
    })
}

fn with_advice(failure: Failure, advice: &str) -> Failure {
    failure.map_advice(|first| format!("{first}; {advice}")).or_advise(advice)
}

async fn execute(invocation: &Invocation, command: ApiKeyCommand) -> Result {
    match command {
        ApiKeyCommand::List(owner) => {
            let keys = whole(owner.call(invocation, Method::GET, &["api-keys"])?)
                .pages::<ApiKeyBody>()
                .all()
                .await?;
            let table = ListTable::new("API keys", "ID", |key: &ApiKeyBody| key.id.clone())
                .column("NAME", |key| key.name.clone())
                .minor_column("USED", |key| key.last_used_at.as_deref().map_or_default(ago))
                .column("EXPIRES", |key| key.expires_at.as_deref().map_or_default(ago));
            let table = with_limits(table, &keys).column("PERMISSIONS", permissions);
            invocation.out.list(&keys, &table)
        }
        ApiKeyCommand::Get(IdArg { id, owner }) => {
            let key: ApiKeyBody = owner.call(invocation, Method::GET, &["api-keys", &id])?.json().await?;
            invocation.out.details(&key, &id)
        }
        ApiKeyCommand::Create(args) => create(invocation, args).await,
        ApiKeyCommand::Grant(KeyGrantArgs { id, owner, permissions, change }) => {
            let reach = "the permissions apply wherever the API key does";
            scope::refuse_environment(invocation, reach)?;
            if owner.platform {
                scope::refuse_project(invocation, None, ALL_PROJECTS)?;
            }

            let text = format!("Granted {} to the API key {id}.", permissions.join(", "));
            let call = owner.call(invocation, Method::POST, &["api-keys", &id, "permissions"])?;
            let done = |_: &NoBody| Confirmation::new(&id, text);
            invocation.change(call.body(&ApiKeyGrantBody::new(permissions)), &change.into(), done).await
        }
        ApiKeyCommand::Rotate(args) => rotate(invocation, args).await,
        ApiKeyCommand::Revoke(RevokeArgs { id, owner, change }) => {
            let call = owner.call(invocation, Method::DELETE, &["api-keys", &id])?;
            let done = |leftovers: &KeyLeftoversBody| {
                let lines = [vec![format!("Revoked the API key {id}.")], leftover_lines(leftovers)].concat();
                Confirmation::new(&id, lines.join("\n"))
            };
            invocation.change(call, &change.into(), done).await
        }
    }
}

fn permissions(key: &ApiKeyBody) -> String {
    let has_all = PERMISSIONS.iter().all(|known| key.permissions.iter().any(|held| held == known));
    if key.assistant {
        "assistant: reads and proposes".to_owned()
    } else if key.monitor {
        let last = key
            .last_alarm_at
            .as_deref()
            .map_or("no alarm yet".to_owned(), |at| format!("last alarm {}", ago(at)));
        format!("monitor: {last}")
    } else if has_all {
        ALL.to_owned()
    } else {
        key.permissions.join(" ")
    }
}

/// Adds the columns that show how far each key reaches.
pub fn with_limits(table: ListTable<ApiKeyBody>, keys: &[ApiKeyBody]) -> ListTable<ApiKeyBody> {
    table
        .column("ENVIRONMENTS", |key| scope::environments(key.environments.as_deref()))
        .column_if_used(keys, "PREFIXES", |key| scope::limit(key.key_prefixes.as_deref()))
        .column_if_used(keys, "NETWORKS", |key| scope::limit(key.networks.as_deref()))
}

async fn create(invocation: &Invocation, mut args: CreateArgs) -> Result {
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

    let call = owner.call(invocation, Method::POST, &["api-keys"])?.body(&body);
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

async fn rotate(invocation: &Invocation, args: RotateArgs) -> Result {
    let RotateArgs { id, owner, overlap, change } = args;
    let call = owner.call(invocation, Method::POST, &["api-keys", &id, "rotate"])?;
    let made = invocation.make(call.query_if("overlap_seconds", overlap), &change.into()).await;
    let made = made.map_err(|failure| if_lost(failure, |_| lost_rotation(&owner, overlap)))?;
    let Some(answer) = made else { return Ok(()) };

    let key: CreatedApiKeyBody = answer.json()?;
    ShownOnce { name: &key.item.id, raw: key.key.expose(), text: &secret_text(&key) }
        .print_replacement(&invocation.out, &key)?;
    // The secret stays the last line of the output.
    for line in leftover_lines(&key.leftovers) {
        note(&line);
    }
    if owner.platform && overlap.is_none() {
        note("The old secret stays valid for a day. If it has leaked, rotate again with --overlap 0.");
    }
    Ok(())
}

/// What has ended with the secret of a key, and what stays.
fn leftover_lines(leftovers: &KeyLeftoversBody) -> Vec<String> {
    let mut lines = Vec::new();
    if !leftovers.withdrawn.is_empty() {
        lines.push(
            "Its change requests have ended. `guardian change retry` repeats one that you want:".to_owned(),
        );
        lines.extend(leftovers.withdrawn.iter().map(|path| format!("  {path}")));
    }
    if !leftovers.remaining.is_empty() || leftovers.unlisted.is_some() {
        lines.push("What it has created stays valid. After a leak, end what you do not know:".to_owned());
        lines.extend(
            leftovers.remaining.iter().map(|item| format!("  {} {}", item.kind.replace('_', " "), item.id)),
        );
        lines.extend(leftovers.unlisted.map(|count| format!("  {count} not listed")));
    }
    lines
}

/// The advice after a rotation whose response was lost.
fn lost_rotation(owner: &KeyOwnerArg, overlap: Option<u64>) -> String {
    let next = match overlap {
        Some(0) if owner.platform => {
            "Rotate the key again with a credential that still works. If there is none, run `guardian recover-access` \
             on a member's machine (docs/incidents/locked-out.md)"
        }
        Some(0) => "Rotate the key again with a credential that still works",
        // A key has at most two secrets, and the unseen one would be the second.
        _ => {
            "Another rotation gives you one, but then ends the secret that your programs use at once. To avoid that, \
             give them a new API key before the overlap ends"
        }
    };
    format!("the rotation may have happened, and its new secret cannot be shown again. {next}")
}

fn secret_text(key: &CreatedApiKeyBody) -> String {
    format!("API key {}. Its secret is shown only now:\n{}", key.item.id, key.key.expose())
}
