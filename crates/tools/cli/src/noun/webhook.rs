//! `guardian webhook`.

use super::shown_once::{ShownOnce, if_lost};
use super::{first, scope};
use crate::change::DirectChangeArgs;
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, ago, inert};
use clap::{ArgGroup, Args, Subcommand, ValueEnum};
use guardian_client::Call;
use guardian_client::api::{
    NewWebhookBody, NoBody, RedeliveryBody, WebhookAttemptBody, WebhookBody, WebhookChangeBody,
    WebhookFormatBody, operations,
};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::seconds;

/// `guardian webhook`.
#[derive(Debug, Subcommand)]
pub enum WebhookVerb {
    /// List the webhooks of the project
    #[command(after_help = "Example: guardian webhook list")]
    List,
    /// Show a webhook, without its secret
    #[command(visible_alias = "get", after_help = "Example: guardian webhook show 1")]
    Show(IdArg),
    /// Create a webhook. Its secret is printed once; `-o raw` prints only the secret
    #[command(
        after_help = "Example: guardian webhook create https://hooks.example.org/guardian --event 'change.*'"
    )]
    Create(CreateArgs),
    /// Change, pause or resume a webhook. Omitted settings are unchanged
    #[command(after_help = "Example: guardian webhook update 1 --enable")]
    Update(UpdateArgs),
    /// Delete a webhook
    #[command(after_help = "Example: guardian webhook delete 1")]
    Delete(DeleteArgs),
    /// Replace the secret of a webhook. For a while, messages are signed with both secrets
    #[command(after_help = "Example: guardian webhook rotate 1 --overlap 2h")]
    Rotate(RotateArgs),
    /// Send a test event. Exits with 1 if the endpoint does not accept it
    #[command(after_help = "Example: guardian webhook test 1")]
    Test(IdArg),
    /// List the attempts to deliver events, newest first
    #[command(after_help = "Example: guardian webhook attempts 1")]
    Attempts(AttemptsArgs),
    /// Send an event again. Exits with 1 if the endpoint does not accept it
    #[command(after_help = "Example: guardian webhook redeliver 1 msg_1042_0_9c56cc51")]
    Redeliver(RedeliverArgs),
    /// Give up an event that the endpoint refuses, so that the later ones are delivered
    #[command(after_help = "Example: guardian webhook skip 1 msg_1042_0_9c56cc51")]
    Skip(SkipArgs),
}

/// The id of a webhook.
#[derive(Args, Clone, Copy, Debug)]
pub struct IdArg {
    /// Id of the webhook, as `guardian webhook list` shows it
    id: u64,
}

/// `guardian webhook create`.
#[derive(Args, Debug)]
pub struct CreateArgs {
    /// URL to which events are posted
    url: String,
    #[command(flatten)]
    messages: MessageArgs,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// Which messages a webhook gets, and in which form.
#[derive(Args, Debug)]
struct MessageArgs {
    /// Only events of this type, such as config.put or 'change.*'. May be repeated
    #[arg(long = "event", value_name = "TYPE")]
    events: Vec<String>,
    /// Only events that reach this environment, and those of the whole project. May be repeated
    #[arg(long = "only-env", value_name = "NAME", add = complete::environments())]
    environments: Vec<String>,
    /// Form of the messages
    #[arg(long, value_enum)]
    format: Option<MessageForm>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum MessageForm {
    /// The event as JSON
    Standard,
    /// A readable message for an incoming webhook of Slack
    Slack,
}

impl From<MessageForm> for WebhookFormatBody {
    fn from(form: MessageForm) -> Self {
        match form {
            MessageForm::Standard => Self::Standard,
            MessageForm::Slack => Self::Slack,
        }
    }
}

/// `guardian webhook update`.
#[derive(Args, Debug)]
#[command(group = ArgGroup::new("changes").required(true).multiple(true)
    .args(["url", "events", "environments", "format", "all_events", "all_envs", "enable", "disable"]))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct UpdateArgs {
    #[command(flatten)]
    webhook: IdArg,
    /// URL to which events are posted
    #[arg(long)]
    url: Option<String>,
    #[command(flatten)]
    messages: MessageArgs,
    /// Send events of all types
    #[arg(long, conflicts_with = "events")]
    all_events: bool,
    /// Send events of all environments
    #[arg(long, conflicts_with = "environments")]
    all_envs: bool,
    /// Continue with the first event that was not delivered
    #[arg(long)]
    enable: bool,
    /// Pause the deliveries
    #[arg(long, conflicts_with = "enable")]
    disable: bool,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// `guardian webhook delete`.
#[derive(Args, Debug)]
pub struct DeleteArgs {
    #[command(flatten)]
    webhook: IdArg,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// `guardian webhook rotate`.
#[derive(Args, Debug)]
pub struct RotateArgs {
    #[command(flatten)]
    webhook: IdArg,
    /// How long messages are also signed with the old secret: seconds, or a duration such as 2h. Default: a day
    #[arg(long, value_name = "SECONDS", value_parser = seconds::<u64>)]
    overlap: Option<u64>,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// `guardian webhook attempts`.
#[derive(Args, Debug)]
pub struct AttemptsArgs {
    #[command(flatten)]
    webhook: IdArg,
    /// Maximum number of attempts
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: usize,
}

/// `guardian webhook redeliver`.
#[derive(Args, Debug)]
pub struct RedeliverArgs {
    #[command(flatten)]
    webhook: IdArg,
    /// Id of the event, as `guardian webhook attempts` shows it
    event: String,
}

/// `guardian webhook skip`.
#[derive(Args, Debug)]
pub struct SkipArgs {
    #[command(flatten)]
    event: RedeliverArgs,
    #[command(flatten)]
    change: DirectChangeArgs,
}

pub async fn run(invocation: &Invocation, command: WebhookVerb) -> Result {
    let project = invocation.project()?;
    let out = &invocation.out;

    match command {
        WebhookVerb::List => {
            let table = ListTable::new("webhooks", "ID", |webhook: &WebhookBody| webhook.id.to_string())
                .column("STATE", |webhook| webhook.state.clone())
                .column("EVENTS", |webhook| or_all(&webhook.events))
                .column("ENVIRONMENTS", |webhook| or_all(&webhook.environments))
                .column("URL", |webhook| inert(&webhook.url));
            out.list(&project.request(operations::list_webhooks()).pages().all().await?, &table)
        }
        WebhookVerb::Show(webhook) => out.details(
            &project.request(operations::get_webhook(webhook.id)).json::<WebhookBody>().await?,
            &webhook.id.to_string(),
        ),
        WebhookVerb::Create(CreateArgs { url, mut messages, change }) => {
            scope::limit_to_environment(invocation, &mut messages.environments)?;
            let mut body = NewWebhookBody::new(url);
            body.events = messages.events;
            body.environments = messages.environments;
            body.format = messages.format.map(Into::into);
            issue(invocation, project.request(operations::create_webhook(&body)), change, None).await
        }
        WebhookVerb::Update(args) => {
            invocation.target.refuse_environment("--only-env")?;
            let id = args.webhook.id.to_string();
            let change = args.change.clone().into();
            let done = |webhook: &WebhookBody| {
                Confirmation::new(&id, format!("Changed the webhook {id}. It is {}.", webhook.state))
            };
            let call = project.request(operations::update_webhook(args.webhook.id, &changes(args)));
            invocation.change(call, &change, done).await
        }
        WebhookVerb::Delete(DeleteArgs { webhook, change }) => {
            let id = webhook.id.to_string();
            let done = |_: &NoBody| Confirmation::new(&id, format!("Deleted the webhook {id}."));
            invocation
                .change(project.request(operations::delete_webhook(webhook.id)), &change.into(), done)
                .await
        }
        WebhookVerb::Rotate(RotateArgs { webhook, overlap, change }) => {
            let call =
                project.request(operations::rotate_webhook(webhook.id)).query_if("overlap_seconds", overlap);
            issue(invocation, call, change, Some(webhook)).await
        }
        WebhookVerb::Skip(SkipArgs { event: RedeliverArgs { webhook, event }, change }) => {
            let call = project
                .request(operations::skip_webhook_event(webhook.id, &RedeliveryBody::new(event.clone())));
            let done = |_: &WebhookBody| Confirmation::new(&event, format!("Skipped the event {event}."));
            invocation.change(call, &change.into(), done).await
        }
        WebhookVerb::Test(webhook) => {
            deliver(invocation, project.request(operations::test_webhook(webhook.id))).await
        }
        WebhookVerb::Attempts(AttemptsArgs { webhook, limit }) => {
            let table =
                ListTable::new("attempts", "EVENT", |attempt: &WebhookAttemptBody| attempt.event_id.clone())
                    .column("TYPE", |attempt| attempt.event_type.clone())
                    .minor_column("CAUSE", |attempt| attempt.cause.clone())
                    .column("WHEN", |attempt| ago(&attempt.created_at))
                    .minor_column("TOOK", |attempt| format!("{} ms", attempt.duration_ms))
                    .column("RESULT", outcome);
            out.list(
                &first(project.request(operations::list_webhook_attempts(webhook.id)), limit).await?,
                &table,
            )
        }
        WebhookVerb::Redeliver(RedeliverArgs { webhook, event }) => {
            deliver(
                invocation,
                project.request(operations::redeliver_webhook_event(webhook.id, &RedeliveryBody::new(event))),
            )
            .await
        }
    }
}

fn changes(args: UpdateArgs) -> WebhookChangeBody {
    let list = |items: Vec<String>| (!items.is_empty()).then_some(items);
    let mut body = WebhookChangeBody::new();
    body.url = args.url;
    body.events = list(args.messages.events);
    body.all_events = args.all_events;
    body.environments = list(args.messages.environments);
    body.all_environments = args.all_envs;
    body.format = args.messages.format.map(Into::into);
    body.enabled = (args.enable || args.disable).then_some(args.enable);
    body
}

/// Makes a call whose response contains a secret, and prints the secret. `rotated` is absent for a new webhook.
async fn issue(
    invocation: &Invocation,
    call: Call<WebhookBody>,
    change: DirectChangeArgs,
    rotated: Option<IdArg>,
) -> Result {
    let call = call.query_if("message", change.message);
    if change.dry_run {
        return invocation.out.dry_run(&call.untyped().query("dry_run", true).json().await?, None);
    }

    let again = |id| format!("get a new secret: guardian webhook rotate {id}");
    let advice = |_: &str| match rotated {
        Some(IdArg { id }) => format!("the rotation may have happened, so {}", again(id)),
        None => "if `guardian webhook list` shows the webhook, get a new secret: guardian webhook rotate ID"
            .to_owned(),
    };
    let webhook: WebhookBody = call.json().await.map_err(|error| if_lost(error, advice))?;
    let missing = || Failure::new(exit::FAILED, "the server sent no secret").advise(again(webhook.id));
    let secret = webhook.secret.as_ref().ok_or_else(missing)?.expose();

    let id = webhook.id.to_string();
    let text = format!("Webhook {id}. Its secret is shown only now:\n{secret}");
    let shown = ShownOnce { name: &id, raw: secret, text: &text };
    if rotated.is_some() {
        shown.print_replacement(&invocation.out, &webhook)
    } else {
        shown.print(&invocation.out, &webhook)
    }
}

/// Makes a call that delivers an event. Fails unless the endpoint accepted the event.
async fn deliver(invocation: &Invocation, call: Call<WebhookAttemptBody>) -> Result {
    let attempt: WebhookAttemptBody = call.json().await?;
    let id = &attempt.event_id;
    let kind = &attempt.event_type;
    let outcome = outcome(&attempt);
    if attempt.delivered || !invocation.out.is_text() {
        invocation
            .out
            .value(&attempt, id, || format!("Delivered {kind} in {} ms: {outcome}.", attempt.duration_ms))?;
    }
    if attempt.delivered {
        Ok(())
    } else {
        Err(Failure::new(exit::FAILED, format!("{kind} was not delivered: {outcome}")))
    }
}

fn outcome(attempt: &WebhookAttemptBody) -> String {
    match attempt.status {
        Some(status) => format!("status {status}"),
        None => inert(attempt.error.as_deref().unwrap_or("no response")),
    }
}

fn or_all(names: &[String]) -> String {
    if names.is_empty() { "all".to_owned() } else { names.join(" ") }
}
