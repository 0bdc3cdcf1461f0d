//! `guardian invitation`.

use crate::invocation::Invocation;
use crate::output::{ListTable, ago};
use clap::{Args, Subcommand};
use guardian_client::Method;
use guardian_client::api::{CreatedInvitationBody, InvitationBody, InvitationRole, List, NewInvitationBody};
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
    /// Role that the user gets. It applies to the whole platform, unless --in-project or --in-org is given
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
            let open: List<InvitationBody> = client.call(Method::GET, &["invitations"]).json().await?;
            let table = ListTable::new("open invitations", "ID", |item: &InvitationBody| item.id.clone())
                .column("EMAIL", |item| item.email.clone())
                .column("EXPIRES", |item| ago(&item.expires_at))
                .column("ROLE", |item| item.role.as_ref().map(|role| role.role.clone()).unwrap_or_default());
            out.list(&open.items, &table)
        }
        InvitationCommand::Create(CreateArgs { email, role, in_project, in_org }) => {
            let role = role.map(|role| InvitationRole { role, project: in_project, organisation: in_org });
            let call = client.call(Method::POST, &["invitations"]).body(&NewInvitationBody { email, role });
            let made: CreatedInvitationBody = call.json().await?;
            if out.format() == Some(crate::output::Format::Raw) {
                return out.text(made.token.expose());
            }
            out.value(&made, &made.invitation.id, || {
                let email = &made.invitation.email;
                format!(
                    "Give this token to {email}, for `guardian account register`:\n{}",
                    made.token.expose()
                )
            })
        }
        InvitationCommand::Revoke { id } => {
            client.call(Method::DELETE, &["invitations", &id]).send().await?;
            out.text("The invitation is revoked.")
        }
    }
}
