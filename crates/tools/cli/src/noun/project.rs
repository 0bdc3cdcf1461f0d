//! `guardian project`.

use super::{NameArg, keeping, project_deletion, project_init, purge, secret_policy, whole};
use crate::change::{ChangeArgs, DirectChangeArgs};
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, ago};
use clap::{Args, Subcommand};
use guardian_client::api::{
    NewProject, ProjectBody, ProjectChange, QuotasBody, QuotasChange, RetentionBody, RetentionChange,
    SuspensionPut, operations,
};
use guardian_toolkit::failure::{Failure, Result};
use serde_json::{Value, json};

/// `guardian project`.
#[derive(Debug, Subcommand)]
pub enum ProjectCommand {
    /// Create a project with the environments dev and prod, and protect prod
    ///
    /// In a project that exists, the command adds what is missing, and changes no config and no policy. It protects
    /// prod only while that has no configs, and deletes the environment `default` only if nothing has used it.
    #[command(after_help = "Example: guardian project init shop")]
    Init(CreateArgs),
    /// List the projects that you may read
    #[command(after_help = "Example: guardian project list")]
    List,
    /// Show a project with its quotas and usage
    #[command(after_help = "Example: guardian project get shop")]
    Get(NameArg),
    /// Create a project that has only the unprotected environment `default`
    #[command(after_help = "Example: guardian project create shop --display-name 'Web shop'")]
    Create(CreateArgs),
    /// Change the display name, the quotas or the retention of the history
    #[command(after_help = "Example: guardian project update shop --keep-versions 100 --keep-days 90")]
    Update(UpdateArgs),
    /// Permanently remove deleted configs with their history, to free the history quotas
    ///
    /// The environment can then no longer be rolled back, listed or compared at a time before the newest purged
    /// deletion, and promotions no longer carry the deletion.
    #[command(after_help = "Example: guardian project purge shop --before 30d --only staging")]
    Purge(purge::PurgeArgs),
    /// Show or set after how many days deleted configs are purged
    #[command(after_help = "Example: guardian project purge-policy shop --after-days 30")]
    PurgePolicy(purge::PurgePolicyArgs),
    /// Show or set the maximum age of secret values, and list those that are older
    ///
    /// Edits elsewhere in the document, rollbacks and a new root key do not reset a value's age. Sealing or copying it
    /// does. So does writing the same plaintext without `config:secret:read`, because an unchanged age would confirm a
    /// guess.
    #[command(after_help = "Example: guardian project secret-policy shop --max-age-days 90")]
    SecretPolicy(secret_policy::SecretPolicyArgs),
    /// Refuse changes and new credentials in a project. Its reads go on
    #[command(after_help = "Example: guardian project suspend shop --reason 'incident 4711'")]
    Suspend {
        /// Name of the project
        name: String,
        /// Shown to all who may read the project
        #[arg(long, value_name = "TEXT")]
        reason: String,
        #[command(flatten)]
        change: DirectChangeArgs,
    },
    /// End the suspension of a project
    #[command(after_help = "Example: guardian project resume shop")]
    Resume {
        /// Name of the project
        name: String,
        #[command(flatten)]
        change: DirectChangeArgs,
    },
    /// Delete a project
    #[command(after_help = "Example: guardian project delete shop --with-configs")]
    Delete(project_deletion::DeleteArgs),
}

/// `guardian project init` and `guardian project create`.
#[derive(Args, Debug)]
pub struct CreateArgs {
    /// Name: a-z, 0-9 and -
    pub(super) name: String,
    /// Display name of a new project
    #[arg(long, value_name = "TEXT")]
    pub(super) display_name: Option<String>,
    #[command(flatten)]
    pub(super) change: DirectChangeArgs,
}

/// `guardian project update`.
#[derive(Args, Debug)]
pub struct UpdateArgs {
    /// Name of the project
    name: String,
    /// Display name
    #[arg(long, value_name = "TEXT")]
    display_name: Option<String>,
    /// Number of versions to keep per config, or `default`
    #[arg(long, value_name = "N", value_parser = limit)]
    keep_versions: Option<LimitArgument>,
    /// Keep versions that were current within this number of days, or `default`
    #[arg(long, value_name = "DAYS", value_parser = limit)]
    keep_days: Option<LimitArgument>,
    /// Quota, such as documents=5000 or documents=default. May be repeated
    #[arg(long = "quota", value_name = "NAME=NUMBER", value_parser = quota)]
    quotas: Vec<(String, LimitArgument)>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// A number, or the default of the platform.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum LimitArgument {
    Number(u64),
    Default,
}

fn limit(text: &str) -> std::result::Result<LimitArgument, String> {
    if text == "default" {
        return Ok(LimitArgument::Default);
    }
    text.parse().map(LimitArgument::Number).map_err(|_| format!("`{text}` is neither a number nor `default`"))
}

fn quota(text: &str) -> std::result::Result<(String, LimitArgument), String> {
    let (name, number) = text.split_once('=').ok_or("expected NAME=NUMBER")?;
    Ok((name.to_owned(), limit(number)?))
}

pub async fn run(invocation: &Invocation, command: ProjectCommand) -> Result {
    if let ProjectCommand::Purge(purge::PurgeArgs { name, .. })
    | ProjectCommand::PurgePolicy(purge::PurgePolicyArgs { name, .. }) = &command
    {
        invocation.target.require_project(name, "the command")?;
    }

    match command {
        ProjectCommand::Init(args) => Box::pin(project_init::run(invocation, args)).await,
        ProjectCommand::List => {
            let projects =
                whole(invocation.request(operations::list_projects())?).pages::<ProjectBody>().all().await?;
            let mut table = ListTable::new("projects", "NAME", |project: &ProjectBody| project.name.clone())
                .column("DISPLAY NAME", |project| project.display_name.clone())
                .column("CREATED", |project| ago(&project.created_at));
            if projects.iter().any(|project| project.suspension.is_some()) {
                table = table.column("STATUS", |project| project.status.clone());
            }
            invocation.out.list(&projects, &table)
        }
        ProjectCommand::Get(NameArg { name }) => {
            let project: ProjectBody =
                invocation.client()?.project(&name).request(operations::get_project()).json().await?;
            invocation.out.details(&project, &name)
        }
        ProjectCommand::Create(CreateArgs { name, display_name, change }) => {
            let body = NewProject { name, display_name };
            let call = invocation.request(operations::create_project(&body))?;
            invocation
                .change(call, &change.into(), |project: &ProjectBody| {
                    Confirmation::new(&project.name, format!("Created the project {}.", project.name))
                })
                .await
        }
        ProjectCommand::Update(args) => update(invocation, args).await,
        ProjectCommand::Purge(args) => purge::purge(invocation, args).await,
        ProjectCommand::PurgePolicy(args) => purge::policy(invocation, args).await,
        ProjectCommand::SecretPolicy(args) => secret_policy::run(invocation, args).await,
        ProjectCommand::Suspend { name, reason, change } => {
            super::scope::refuse_environment(invocation, "this suspends the whole project")?;
            let call = invocation
                .client()?
                .project(&name)
                .request(operations::suspend_project(&SuspensionPut::new(reason)));
            let done =
                |_: &ProjectBody| Confirmation::new(&name, format!("The project {name} is suspended."));
            invocation.change(call, &change.into(), done).await
        }
        ProjectCommand::Resume { name, change } => {
            super::scope::refuse_environment(invocation, "this resumes the whole project")?;
            let call = invocation.client()?.project(&name).request(operations::resume_project());
            let done = |_: &ProjectBody| Confirmation::new(&name, format!("The project {name} is active."));
            invocation.change(call, &change.into(), done).await
        }
        ProjectCommand::Delete(args) => Box::pin(project_deletion::run(invocation, args)).await,
    }
}

/// Changes a project. The server replaces quotas and retention as a whole, so the current values are read first.
async fn update(invocation: &Invocation, args: UpdateArgs) -> Result {
    let UpdateArgs { name, display_name, keep_versions, keep_days, quotas, change } = args;
    let mut body = ProjectChange { display_name, quotas: None, retention: None };
    let client = invocation.client()?.project(&name);
    let mut kept = Vec::new();

    if keep_versions.is_some() || keep_days.is_some() || !quotas.is_empty() {
        let project: ProjectBody = client.request(operations::get_project()).json().await?;
        let present = json!(project.quotas);
        let names = present.as_object().into_iter().flat_map(serde_json::Map::keys);
        kept.extend(names.map(|name| (name.clone(), quotas.iter().all(|(named, _)| named != name))));
        kept.push(("versions".to_owned(), keep_versions.is_none()));
        kept.push(("age_days".to_owned(), keep_days.is_none()));

        if !quotas.is_empty() {
            body.quotas = Some(quotas_of(own_quotas(invocation, &name, &project.quotas).await?, quotas)?);
        }
        let RetentionBody { versions, age_days } = project.retention;
        let retention = RetentionChange {
            versions: changed(versions, keep_versions),
            age_days: changed(age_days, keep_days),
        };
        body.retention = (keep_versions.is_some() || keep_days.is_some()).then_some(retention);
    }

    let kept = kept.iter().map(|(name, is_kept)| (name.as_str(), *is_kept));
    let call = keeping(client.request(operations::update_project(&body)), kept);
    let done = |_: &ProjectBody| Confirmation::new(&name, format!("Changed the project {name}."));
    invocation.change(call, &change, done).await
}

fn changed(present: Option<u64>, limit: Option<LimitArgument>) -> Option<u64> {
    match limit {
        None => present,
        Some(LimitArgument::Number(number)) => Some(number),
        Some(LimitArgument::Default) => None,
    }
}

/// The quotas that differ from their defaults. The API returns only the effective quotas. So a dry run that unsets all
/// quotas is used to learn the defaults. The default of `history_bytes` depends on `bytes`, so after each difference
/// the dry run is repeated with the differing quotas set.
async fn own_quotas(invocation: &Invocation, project: &str, present: &QuotasBody) -> Result<Value> {
    let mut own = json!({});
    let present = json!(present);
    let mut defaults = quotas_with(invocation, project, &own).await?;
    for (name, number) in present.as_object().into_iter().flatten() {
        if defaults[name] != *number {
            own[name] = number.clone();
            defaults = quotas_with(invocation, project, &own).await?;
        }
    }
    Ok(own)
}

/// The effective quotas of a project that sets only the given quotas.
async fn quotas_with(invocation: &Invocation, project: &str, own: &Value) -> Result<Value> {
    let quotas = Some(quotas_of(own.clone(), Vec::new())?);
    let body = ProjectChange { display_name: None, quotas, retention: None };
    let call = invocation.client()?.project(project).request(operations::update_project(&body));
    let changed: ProjectBody = call.query("dry_run", true).json().await?;
    Ok(json!(changed.quotas))
}

/// Applies `changes` to the quotas in `own`. A misspelt name is refused.
fn quotas_of(mut own: Value, changes: Vec<(String, LimitArgument)>) -> Result<QuotasChange> {
    for (name, limit) in changes {
        own[name] = changed(None, Some(limit)).into();
    }
    serde_json::from_value(own).map_err(|error| Failure::usage(format!("--quota: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_named_quotas_change() {
        let changes = ["documents=10", "bytes=default"].map(|text| quota(text).expect("a quota"));
        let quotas =
            quotas_of(json!({ "bytes": 2, "api_keys": 3 }), Vec::from(changes)).expect("valid names");
        assert_eq!((quotas.documents, quotas.bytes, quotas.api_keys), (Some(10), None, Some(3)));
        let wrong = quotas_of(json!({}), vec![("document".to_owned(), LimitArgument::Number(1))]);
        assert!(wrong.expect_err("misspelt").message().contains("unknown field `document`"));
        assert!(quota("documents=many").is_err());
    }
}
