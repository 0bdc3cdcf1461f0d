//! `guardian api-key`.

mod create;
mod instance_variables;
mod monitor_settings;
mod owner;
mod rotate;

use super::{scope, whole};
use crate::change::DirectChangeArgs;
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, ago};
use clap::{Args, Subcommand};
use create::{ALL, CreateArgs};
use guardian_client::api::{
    ApiKeyBody, ApiKeyGrantBody, Code, KeyLeftoversBody, NoBody, PERMISSIONS, operations,
};
use guardian_toolkit::failure::Result;
use owner::{ALL_PROJECTS, KeyOwnerArg, with_advice};
use rotate::{RotateArgs, leftover_lines};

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

/// The id of an API key.
#[derive(Args, Debug)]
pub struct IdArg {
    /// Id of the API key, as `guardian api-key list` shows it
    id: String,
    #[command(flatten)]
    owner: KeyOwnerArg,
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

async fn execute(invocation: &Invocation, command: ApiKeyCommand) -> Result {
    match command {
        ApiKeyCommand::List(owner) => {
            let keys = whole(owner.request(
                invocation,
                operations::list_platform_api_keys(),
                operations::list_api_keys(),
            )?)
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
            let key: ApiKeyBody = owner
                .request(invocation, operations::get_platform_api_key(&id), operations::get_api_key(&id))?
                .json()
                .await?;
            invocation.out.details(&key, &id)
        }
        ApiKeyCommand::Create(args) => create::create(invocation, args).await,
        ApiKeyCommand::Grant(KeyGrantArgs { id, owner, permissions, change }) => {
            let reach = "the permissions apply wherever the API key does";
            scope::refuse_environment(invocation, reach)?;
            if owner.platform {
                scope::refuse_project(invocation, None, ALL_PROJECTS)?;
            }

            let text = format!("Granted {} to the API key {id}.", permissions.join(", "));
            let grant = ApiKeyGrantBody::new(permissions);
            let call = owner.request(
                invocation,
                operations::add_platform_api_key_permissions(&id, &grant),
                operations::add_api_key_permissions(&id, &grant),
            )?;
            let done = |_: &NoBody| Confirmation::new(&id, text);
            invocation.change(call, &change.into(), done).await
        }
        ApiKeyCommand::Rotate(args) => rotate::rotate(invocation, args).await,
        ApiKeyCommand::Revoke(RevokeArgs { id, owner, change }) => {
            let call = owner.request(
                invocation,
                operations::revoke_platform_api_key(&id),
                operations::revoke_api_key(&id),
            )?;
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
