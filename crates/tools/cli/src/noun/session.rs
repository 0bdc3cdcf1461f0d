//! `guardian session`: the sign-ins of a user.

use crate::invocation::Invocation;
use crate::output::{ListTable, ago, counted};
use clap::{Args, Subcommand};
use guardian_client::Call;
use guardian_client::api::operation::{ApiRequest, InCluster};
use guardian_client::api::{List, RevokedSessionsBody, SessionBody, operations};
use guardian_toolkit::failure::{Failure, Result};

/// `guardian session`.
#[derive(Debug, Subcommand)]
pub enum SessionCommand {
    /// List your sessions
    #[command(after_help = "Example: guardian session list")]
    List(UserArgs),
    /// Revoke one session, or all
    #[command(after_help = "Example: guardian session revoke --all --except-current")]
    Revoke(RevokeArgs),
}

/// The user who owns the sessions.
#[derive(Args, Debug)]
pub struct UserArgs {
    /// E-mail address or id of another user
    #[arg(long, value_name = "USER")]
    user: Option<String>,
}

/// `guardian session revoke`.
#[derive(Args, Debug)]
pub struct RevokeArgs {
    /// Id of the session
    #[arg(required_unless_present = "all", conflicts_with = "all")]
    session: Option<String>,
    /// Revoke all sessions
    #[arg(long)]
    all: bool,
    /// Do not revoke the session of this command
    #[arg(long, requires = "all", conflicts_with = "user")]
    except_current: bool,
    #[command(flatten)]
    user: UserArgs,
}

pub async fn run(invocation: &Invocation, command: SessionCommand) -> Result {
    match command {
        SessionCommand::List(user) => {
            let sessions: List<SessionBody> = user
                .request(invocation, operations::list_own_sessions(), operations::list_sessions)
                .await?
                .json()
                .await?;
            let table = ListTable::new("sessions", "ID", |session: &SessionBody| session.id.clone())
                .column("CURRENT", |session| if session.current { "yes" } else { "" }.to_owned())
                .column("USED", |session| ago(&session.last_used_at))
                .column("DEVICE", |session| session.device.clone())
                .column("ADDRESS", |session| session.address.clone());
            invocation.out.list(&sessions.items, &table)
        }
        SessionCommand::Revoke(RevokeArgs { session: Some(session), user, .. }) => {
            let of_other = |id: &str| operations::revoke_session(id, &session);
            user.request(invocation, operations::revoke_own_session(&session), of_other)
                .await?
                .send()
                .await?;
            invocation.out.text("Revoked the session.")
        }
        SessionCommand::Revoke(RevokeArgs { all: true, except_current, user, .. }) => {
            let call = user
                .request(invocation, operations::revoke_own_sessions(), operations::revoke_sessions)
                .await?;
            let ended: RevokedSessionsBody =
                call.query_if("except_current", except_current.then_some(true)).json().await?;
            invocation.out.value(&ended, "", || format!("Revoked {}.", counted(&ended.revoked, "session")))
        }
        SessionCommand::Revoke(_) => Err(Failure::usage("which session?").advise("name one, or use --all")),
    }
}

impl UserArgs {
    /// The call of the operation for the caller's own sessions, or for those of the named user.
    async fn request<Response>(
        &self,
        invocation: &Invocation,
        own: ApiRequest<InCluster, Response>,
        of_other: impl FnOnce(&str) -> ApiRequest<InCluster, Response>,
    ) -> Result<Call<Response>> {
        match &self.user {
            None => invocation.request(own),
            Some(user) => invocation.request(of_other(&super::user::id(invocation, user).await?)),
        }
    }
}
