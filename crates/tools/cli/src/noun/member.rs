//! `guardian member`: role grants in a project, in an organisation, or on the platform.

use super::{scope, whole};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago, note};
use clap::{Args, Subcommand};
use guardian_client::api::{MemberPut, RoleMemberBody};
use guardian_client::{Call, Method};
use guardian_toolkit::failure::Result;

/// `guardian member`.
#[derive(Debug, Subcommand)]
pub enum MemberCommand {
    /// List the users and groups that have a role
    #[command(after_help = "Example: guardian member list")]
    List(ScopeArgs),
    /// Show the role of a user or group
    #[command(after_help = "Example: guardian member get group:payments")]
    Get(SubjectArgs),
    /// Give a role to a user or group. It replaces the current role
    #[command(after_help = "Example: guardian member grant group:payments editor --only-env staging")]
    Grant(GrantArgs),
    /// Revoke the role of a user or group
    #[command(after_help = "Example: guardian member revoke group:payments")]
    Revoke(SubjectArgs),
}

/// The scope of the role. The default is the project.
#[derive(Args, Debug)]
pub struct ScopeArgs {
    /// In an organisation, instead of the project
    #[arg(long, value_name = "ORGANISATION", conflicts_with = "platform")]
    org: Option<String>,
    /// On the platform, for all projects
    #[arg(long)]
    platform: bool,
}

/// A user or group, and the scope of its role.
#[derive(Args, Debug)]
pub struct SubjectArgs {
    /// Id or e-mail address of a user, or group:NAME
    #[arg(value_name = "USER|group:NAME")]
    subject: String,
    #[command(flatten)]
    scope: ScopeArgs,
}

/// `guardian member grant`.
#[derive(Args, Debug)]
pub struct GrantArgs {
    #[command(flatten)]
    subject: SubjectArgs,
    /// Role: viewer, editor, admin, platform-admin, or one of your own
    role: String,
    /// Limit the role to this environment. May be repeated
    #[arg(long = "only-env", value_name = "NAME")]
    environments: Vec<String>,
    /// Limit the role to configs with this key prefix. May be repeated
    #[arg(long = "only-prefix", value_name = "PREFIX")]
    key_prefixes: Vec<String>,
}

pub async fn run(invocation: &Invocation, command: MemberCommand) -> Result {
    match command {
        MemberCommand::List(scope) => {
            let members =
                whole(call(invocation, Method::GET, &scope, &[])?).pages::<RoleMemberBody>().all().await?;
            let table = ListTable::new("members", "MEMBER", |member: &RoleMemberBody| {
                member.email.clone().unwrap_or_else(|| member.subject.clone())
            })
            .column("ROLE", |member| member.role.clone())
            .column("ENVIRONMENTS", |member| scope::environments(member.environments.as_deref()))
            .column_if_used(&members, "PREFIXES", |member| scope::limit(member.key_prefixes.as_deref()))
            .column("SINCE", |member| ago(&member.created_at));
            invocation.out.list(&members, &table)
        }
        MemberCommand::Get(SubjectArgs { subject, scope }) => {
            let id = super::user::id(invocation, &subject).await?;
            let member: RoleMemberBody = call(invocation, Method::GET, &scope, &[&id])?.json().await?;
            invocation.out.details(&member, &subject)
        }
        MemberCommand::Grant(args) => grant(invocation, args).await,
        MemberCommand::Revoke(SubjectArgs { subject, scope }) => {
            let id = super::user::id(invocation, &subject).await?;
            call(invocation, Method::DELETE, &scope, &[&id])?.send().await?;
            invocation.out.text(&format!("{subject} no longer has a role there."))
        }
    }
}

async fn grant(invocation: &Invocation, args: GrantArgs) -> Result {
    let GrantArgs { subject: SubjectArgs { subject, scope }, role, mut environments, key_prefixes } = args;
    scope::offer_limit(invocation, &mut environments)?;
    if let Some(organisation) = &scope.org {
        let reach =
            format!("this gives access to all projects of {organisation}; for one project, leave out --org");
        scope::warn_of_ignored_project(invocation, None, &reach);
    } else if scope.platform {
        let reach = "this gives access to all projects; for one project, leave out --platform";
        scope::warn_of_ignored_project(invocation, None, reach);
    } else {
        scope::warn_of_unknown(&invocation.project()?, &environments).await;
    }

    let some = |list: Vec<String>| if list.is_empty() { None } else { Some(list) };
    let body = MemberPut { role, environments: some(environments), key_prefixes: some(key_prefixes) };
    let id = super::user::id(invocation, &subject).await?;
    // A caller who may grant roles may lack the permission to read them.
    let before = call(invocation, Method::GET, &scope, &[&id])?.json::<RoleMemberBody>().await.ok();
    let member: RoleMemberBody = call(invocation, Method::PUT, &scope, &[&id])?.body(&body).json().await?;
    if let Some(before) = before {
        warn_of_lost_limits(&before, &member);
    }
    invocation.out.value(&member, &subject, || format!("{subject} has the role {}.", member.role))
}

/// A grant replaces the limits together with the role.
fn warn_of_lost_limits(before: &RoleMemberBody, after: &RoleMemberBody) {
    for (option, old, new) in [
        ("--only-env", &before.environments, &after.environments),
        ("--only-prefix", &before.key_prefixes, &after.key_prefixes),
    ] {
        if let (Some(values), None) = (old, new) {
            note(&format!(
                "warning: the earlier role was limited to {}, and this one is not; to keep the limit, repeat the command \
                 with {option}",
                values.join(", ")
            ));
        }
    }
}

fn call(invocation: &Invocation, method: Method, scope: &ScopeArgs, rest: &[&str]) -> Result<Call> {
    let base = match &scope.org {
        Some(organisation) => vec!["organisations", organisation.as_str(), "members"],
        None if scope.platform => vec!["members"],
        None => vec!["projects", invocation.target.project_name()?, "members"],
    };
    invocation.call(method, &[base.as_slice(), rest].concat())
}
