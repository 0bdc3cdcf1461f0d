//! `guardian join-token`.

use super::access::{EntryAccessArgs, environments, labels, prefixes, unless_empty};
use crate::change::{ChangeArgs, DirectChangeArgs};
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::noun::scope;
use crate::noun::shown_once::{ShownOnce, if_lost};
use crate::noun::whole;
use crate::output::{ListTable, ago, counted, inert};
use clap::{Args, Subcommand};
use guardian_client::JoinToken;
use guardian_client::api::{CreatedJoinTokenBody, JoinTokenBody, NewJoinTokenBody, NoBody, operations};
use guardian_toolkit::failure::Result;
use guardian_toolkit::given_time::GivenTime;

/// A CA file of more bytes is a bundle of public authorities, which a host has itself.
const PINNED_BYTES_MAX: usize = 6 * 1024;

/// `guardian join-token`.
#[derive(Debug, Subcommand)]
pub enum JoinTokenVerb {
    /// Create a join token. Its text is printed once; `-o raw` prints only the text
    #[command(
        after_help = "Examples:\n  guardian join-token create web-1 --only-env prod --label zone=a -o raw\n  guardian join-token create 'web hosts' --uses 20 --expires-at 1d"
    )]
    Create(Box<NewJoinTokenArgs>),
    /// List the join tokens of the project
    #[command(after_help = "Example: guardian join-token list")]
    List,
    /// Show a join token, without its text
    #[command(after_help = "Example: guardian join-token get 0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f")]
    Get {
        /// Id of the token, as `guardian join-token list` shows it
        id: String,
    },
    /// Delete a join token. The instances that it has enrolled stay
    #[command(after_help = "Example: guardian join-token delete 0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f")]
    Delete {
        /// Id of the token, as `guardian join-token list` shows it
        id: String,
        /// Also deregister the instances that it has enrolled
        #[arg(long)]
        deregister: bool,
        #[command(flatten)]
        change: DirectChangeArgs,
    },
}

/// `guardian join-token create`.
#[derive(Args, Debug)]
pub struct NewJoinTokenArgs {
    /// Display name
    name: String,
    /// Number of instances that can enrol. Default: 1
    #[arg(long, value_name = "N")]
    uses: Option<u32>,
    /// Until when instances can enrol, such as 2027-01-31T00:00:00Z or 2d. Default: for an hour
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future)]
    expires_at: Option<GivenTime>,
    /// Permission to grant. May be repeated. Default: config:document:read and fleet:instance:report
    #[arg(long = "permission", value_name = "PERMISSION", add = complete::permissions())]
    permissions: Vec<String>,
    #[command(flatten)]
    access: EntryAccessArgs,
    #[command(flatten)]
    change: DirectChangeArgs,
}

pub async fn run(invocation: &Invocation, command: JoinTokenVerb) -> Result {
    let project = invocation.project()?;
    match command {
        JoinTokenVerb::Create(args) => create(invocation, *args).await,
        JoinTokenVerb::List => {
            let tokens = whole(project.request(operations::list_join_tokens())).pages().all().await?;
            let table = ListTable::new("join tokens", "ID", |token: &JoinTokenBody| token.id.clone())
                .column("NAME", |token| inert(&token.name))
                .column("USED", |token| format!("{} of {}", token.used, token.uses))
                .column("EXPIRES", |token| ago(&token.expires_at))
                .column_if_used(&tokens, "NETWORKS", |token| {
                    token.access.networks.as_deref().unwrap_or_default().join(" ")
                })
                .minor_column("ENVIRONMENTS", |token| environments(&token.access))
                .column_if_used(&tokens, "PREFIXES", |token| prefixes(&token.access))
                .minor_column("LABELS", |token| labels(&token.access));
            invocation.out.list(&tokens, &table)
        }
        JoinTokenVerb::Get { id } => {
            let token: JoinTokenBody = project.request(operations::get_join_token(&id)).json().await?;
            invocation.out.details(&token, &id)
        }
        JoinTokenVerb::Delete { id, deregister, change } => {
            let call = project.request(operations::delete_join_token(&id));
            let rest = if deregister { ", and deregistered its instances" } else { "" };
            let done = |_: &NoBody| Confirmation::new(&id, format!("Deleted the join token {id}{rest}."));
            invocation
                .change(call.query_if("deregister", deregister.then_some(true)), &change.into(), done)
                .await
        }
    }
}

async fn create(invocation: &Invocation, mut args: NewJoinTokenArgs) -> Result {
    scope::limit_to_environment(invocation, &mut args.access.environments)?;
    let mut body = NewJoinTokenBody::new(args.name);
    (body.environments, body.key_prefixes) = args.access.scope();
    body.uses = args.uses;
    body.access_ends_at = args.access.ends_at();
    body.expires_at = args.expires_at.map(|time| time.announce().to_owned());
    body.permissions = unless_empty(args.permissions);
    body.networks = unless_empty(args.access.networks);
    body.labels = args.access.labels.into_iter().collect();

    let call = invocation.project()?.request(operations::create_join_token(&body));
    let change: ChangeArgs = args.change.into();
    if change.dry_run {
        let done = |created: &CreatedJoinTokenBody| Confirmation::new(&created.item.id, "");
        return invocation.change(call, &change, done).await;
    }

    // The CA file is read before the request, so that a failure to read it cannot lose the token.
    let ca = invocation.target.ca()?.filter(|ca| ca.len() <= PINNED_BYTES_MAX);
    let advice = |id: &str| {
        format!(
            "repeat the command; if `guardian join-token list` shows a token that you did not get: guardian join-token delete {id}"
        )
    };
    let call = call.query_if("message", change.message.as_ref());
    let mut created: CreatedJoinTokenBody = call.json().await.map_err(|error| if_lost(error, advice))?;

    // What this command has verified the servers with is also right behind a proxy, which a node cannot know about.
    if let Some(ca) = ca {
        created.token =
            JoinToken::parse(created.token.expose())?.pinning(&String::from_utf8_lossy(&ca)).into_secret();
    }

    let token = &created.item;
    let raw = created.token.expose();
    let uses = counted(&token.uses, "instance");
    let text = format!(
        "Join token {} for {uses}, until {}. It is shown only now:\n{raw}",
        token.id, token.expires_at
    );
    ShownOnce { name: &token.id, raw, text: &text }.print(&invocation.out, &created)
}
