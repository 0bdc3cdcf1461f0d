//! `guardian invitation`.

use super::scope;
use super::shown_once::{ShownOnce, if_lost};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago};
use clap::{Args, Subcommand};
use guardian_client::api::{
    CreatedInvitationBody, InvitationBody, InvitationRole, List, NewInvitationBody, operations,
};
use guardian_toolkit::failure::Result;

/// `guardian invitation`.
#[derive(Debug, Subcommand)]
pub enum InvitationCommand {
    /// List the open invitations
    #[command(after_help = "Example: guardian invitation list")]
    List,
    /// Invite a user. Prints the token for `guardian account register`
    #[command(
        after_help = "Example: guardian invitation create ed@example.org --role editor --in-project shop"
    )]
    Create(CreateArgs),
    /// Revoke an invitation
    #[command(after_help = "Example: guardian invitation revoke 0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f")]
    Revoke {
        /// Id of the invitation, as `guardian invitation list` shows it
        id: String,
    },
}

/// `guardian invitation create`.
#[derive(Args, Debug)]
pub struct CreateArgs {
    /// E-mail address
    email: String,
    /// Role that the user gets. It applies to the whole platform, unless --project, --in-project or --in-org is given
    #[arg(long, value_name = "ROLE")]
    role: Option<String>,
    /// Project in which the role applies
    #[arg(long, value_name = "PROJECT", requires = "role", conflicts_with = "in_org")]
    in_project: Option<String>,
    /// Organisation in which the role applies
    #[arg(long, value_name = "ORGANISATION", requires = "role")]
    in_org: Option<String>,
}

pub async fn run(invocation: &Invocation, command: InvitationCommand) -> Result {
    let client = invocation.client()?;
    let out = &invocation.out;
    match command {
        InvitationCommand::List => {
            let open: List<InvitationBody> = client.request(operations::list_invitations()).json().await?;
            let table = ListTable::new("open invitations", "ID", |item: &InvitationBody| item.id.clone())
                .column("EMAIL", |item| item.email.clone())
                .column("EXPIRES", |item| ago(&item.expires_at))
                .column("ROLE", |item| item.role.as_ref().map_or_default(|role| role.role.clone()))
                .column("IN", |item| {
                    let role = item.role.as_ref();
                    role.map_or_default(|role| place(role.project.as_deref(), role.organisation.as_deref()))
                });
            out.list(&open.items, &table)
        }
        InvitationCommand::Create(CreateArgs { email, role, in_project, in_org }) => {
            let role = role.map(|role| InvitationRole { role, project: in_project, organisation: in_org });
            let role = role.map(|role| limited(invocation, role)).transpose()?;

            let call = client.request(operations::invite(&NewInvitationBody { email, role }));
            let advice =
                |_: &str| "repeat the command: the new invitation replaces any earlier one".to_owned();
            let made: CreatedInvitationBody = call.json().await.map_err(|error| if_lost(error, advice))?;
            let raw = made.token.expose();
            let text = format!(
                "Give this token to {}, for `guardian account register`:\n{raw}",
                made.invitation.email
            );
            ShownOnce { name: &made.invitation.id, raw, text: &text }.print(out, &made)
        }
        InvitationCommand::Revoke { id } => {
            client.request(operations::revoke_invitation(&id)).send().await?;
            out.text("The invitation is revoked.")
        }
    }
}

/// Lets `--project` limit a role that has no other place.
fn limited(invocation: &Invocation, mut role: InvitationRole) -> Result<InvitationRole> {
    if role.project.is_none() && role.organisation.is_none() {
        role.project = invocation.hints.project().map(str::to_owned);
    }

    let project = role.project.as_deref();
    let reach = format!("this gives the role in {}", place(project, role.organisation.as_deref()));
    scope::refuse_project(invocation, project, &reach)?;
    scope::refuse_environment(
        invocation,
        "this gives access to all environments; invite without --role, and then use `guardian member grant` with --only-env",
    )?;
    Ok(role)
}

/// Where a role applies.
fn place(project: Option<&str>, organisation: Option<&str>) -> String {
    match (project, organisation) {
        (Some(project), _) => format!("project {project}"),
        (None, Some(organisation)) => format!("organisation {organisation}"),
        (None, None) => "all projects".to_owned(),
    }
}
