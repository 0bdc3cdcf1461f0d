//! `guardian member`: role grants in a project, in an organisation, or on the platform.

use super::{scope, whole};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago};
use clap::{Args, Subcommand};
use guardian_client::Call;
use guardian_client::api::operation::{ApiRequest, InCluster, InProject};
use guardian_client::api::{MemberPut, RoleMemberBody, operations};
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
    /// Give a role to a user or group. It replaces the current role, and keeps its limits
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
    /// Limit the role to this environment, as --env does. May be repeated
    #[arg(long = "only-env", value_name = "NAME")]
    environments: Vec<String>,
    /// Limit the role to configs with this key prefix. May be repeated
    #[arg(long = "only-prefix", value_name = "PREFIX")]
    key_prefixes: Vec<String>,
    /// Remove the current role's limit to environments
    #[arg(long, conflicts_with = "environments")]
    all_envs: bool,
    /// Remove the current role's limit to key prefixes
    #[arg(long, conflicts_with = "key_prefixes")]
    all_keys: bool,
}

pub async fn run(invocation: &Invocation, command: MemberCommand) -> Result {
    match command {
        MemberCommand::List(scope) => {
            let members = whole(scope.request(
                invocation,
                operations::list_organisation_members,
                operations::list_platform_members(),
                operations::list_project_members(),
            )?)
            .pages::<RoleMemberBody>()
            .all()
            .await?;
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
            let member: RoleMemberBody = scope
                .request(
                    invocation,
                    |name| operations::get_organisation_member(name, &id),
                    operations::get_platform_member(&id),
                    operations::get_project_member(&id),
                )?
                .json()
                .await?;
            invocation.out.details(&member, &subject)
        }
        MemberCommand::Grant(args) => grant(invocation, args).await,
        MemberCommand::Revoke(SubjectArgs { subject, scope }) => {
            scope::refuse_environment(invocation, "this ends the role in all environments")?;
            if scope.org.is_some() || scope.platform {
                scope::refuse_project(invocation, None, "this ends a role that is not of one project")?;
            }

            let id = super::user::id(invocation, &subject).await?;
            scope
                .request(
                    invocation,
                    |name| operations::remove_organisation_member(name, &id),
                    operations::remove_platform_member(&id),
                    operations::remove_project_member(&id),
                )?
                .send()
                .await?;
            invocation.out.text(&format!("{subject} no longer has a role there."))
        }
    }
}

async fn grant(invocation: &Invocation, args: GrantArgs) -> Result {
    let GrantArgs {
        subject: SubjectArgs { subject, scope },
        role,
        mut environments,
        key_prefixes,
        all_envs,
        all_keys,
    } = args;

    if all_envs {
        scope::refuse_environment(invocation, "--all-envs gives access to all environments")?;
    }
    scope::limit_to_environment(invocation, &mut environments)?;
    if let Some(organisation) = &scope.org {
        let reach =
            format!("this gives access to all projects of {organisation}; for one project, leave out --org");
        scope::refuse_project(invocation, None, &reach)?;
    } else if scope.platform {
        let reach = "this gives access to all projects; for one project, leave out --platform";
        scope::refuse_project(invocation, None, reach)?;
    } else {
        scope::warn_of_unknown(&invocation.project()?, &environments).await;
    }

    let some = |list: Vec<String>| if list.is_empty() { None } else { Some(list) };
    let body = MemberPut {
        role,
        environments: some(environments),
        all_environments: all_envs,
        key_prefixes: some(key_prefixes),
        all_key_prefixes: all_keys,
    };
    let id = super::user::id(invocation, &subject).await?;
    let member: RoleMemberBody = scope
        .request(
            invocation,
            |name| operations::put_organisation_member(name, &id, &body),
            operations::put_platform_member(&id, &body),
            operations::put_project_member(&id, &body),
        )?
        .json()
        .await?;

    invocation.out.value(&member, &subject, || {
        let mut lines = vec![format!("{subject} has the role {}.", member.role)];
        for (what, option, given, limit) in [
            ("environments", "--all-envs", &body.environments, &member.environments),
            ("key prefixes", "--all-keys", &body.key_prefixes, &member.key_prefixes),
        ] {
            if given.is_none() && limit.is_some() {
                let names = scope::environments(limit.as_deref());
                lines.push(format!("It keeps its limit to {what} ({names}). {option} removes it."));
            }
        }
        lines.join("\n")
    })
}

impl ScopeArgs {
    /// The call of the operation for the members of this scope.
    fn request<Response>(
        &self,
        invocation: &Invocation,
        of_organisation: impl FnOnce(&str) -> ApiRequest<InCluster, Response>,
        of_platform: ApiRequest<InCluster, Response>,
        of_project: ApiRequest<InProject, Response>,
    ) -> Result<Call<Response>> {
        match &self.org {
            Some(organisation) => invocation.request(of_organisation(organisation)),
            None if self.platform => invocation.request(of_platform),
            None => Ok(invocation.project()?.request(of_project)),
        }
    }
}
