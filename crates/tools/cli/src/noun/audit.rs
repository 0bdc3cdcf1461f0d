//! `guardian audit`: lists and verifies audit records, and resumes a stopped audit.

use crate::invocation::Invocation;
use crate::output::{Format, ListTable, ago, inert, json_text, note};
use clap::{Args, Subcommand};
use futures_util::StreamExt as _;
use guardian_client::Call;
use guardian_client::api::{
    AuditEventsBody, AuditRecordBody, AuditResumptionBody, AuditVerificationBody, operations,
};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;
use std::path::PathBuf;
use std::time::Duration;

/// The pause of `--follow` when it has read all records, and after a failure.
const FOLLOW_PAUSE: Duration = Duration::from_secs(1);

/// `guardian audit`.
#[derive(Debug, Subcommand)]
pub enum AuditCommand {
    /// List the records of the project, newest first
    #[command(after_help = "Example: guardian audit list --action config.put --from 2026-11-21T00:00:00Z")]
    List(Box<ListArgs>),
    /// Verify that no record was changed, removed or inserted
    ///
    /// By default, the cluster does the check. With --config, no running node is needed: the command reads the identity
    /// database and compares it with the audit anchor, a checkpoint in the node's data folder. Exits with 1 if a record
    /// fails the check.
    #[command(after_help = "Example: guardian audit verify")]
    Verify(VerifyArgs),
    /// Resume the audit after another cluster has used the identity database
    ///
    /// Stop the other cluster first. The audit then gets every change that it lacks and that this cluster still has.
    /// The roles in projects and environments that this cluster lacks are removed. See docs/backups.md#the-identity-database.
    #[command(after_help = "Example: guardian audit resume")]
    Resume,
}

/// `guardian audit list`.
#[derive(Args, Debug)]
pub struct ListArgs {
    /// Records of all projects and of the platform
    #[arg(long)]
    platform: bool,
    /// Actor, such as an e-mail address, user:ID, api-key:ID or anonymous
    #[arg(long, value_name = "ACTOR")]
    actor: Option<String>,
    /// Action, such as config.put
    #[arg(long, value_name = "ACTION")]
    action: Option<String>,
    /// Only records of this resource. A * at the end matches any suffix
    #[arg(long, value_name = "RESOURCE")]
    resource: Option<String>,
    /// success, denied or failure
    #[arg(long, value_name = "OUTCOME", value_parser = ["success", "denied", "failure"])]
    outcome: Option<String>,
    /// Start of the time range, inclusive, such as 2026-11-21T08:00:00Z, 2h or yesterday
    #[arg(long, value_name = "TIME", value_parser = GivenTime::past)]
    from: Option<GivenTime>,
    /// End of the time range, exclusive
    #[arg(long, value_name = "TIME", value_parser = GivenTime::past)]
    until: Option<GivenTime>,
    /// Maximum number of records to list
    #[arg(long, value_name = "N", default_value_t = 100)]
    limit: usize,
    /// List all records after a cursor, oldest first, one per line: start, now, or NUMBER-HEAD of a record
    #[arg(long, value_name = "CURSOR", conflicts_with = "limit")]
    after: Option<String>,
    /// Keep printing new records. Begins now, unless --after or --from is given
    #[arg(long, conflicts_with_all = ["limit", "until"])]
    follow: bool,
}

/// `guardian audit verify`.
#[derive(Args, Clone, Debug)]
pub struct VerifyArgs {
    /// Settings file of a node with the identity database
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// With --config: overrides a setting, such as identity.database=sqlite:identity.db
    #[arg(long = "set", value_name = "SECTION.KEY=VALUE", requires = "config")]
    pub overrides: Vec<String>,
}

pub async fn run(invocation: &Invocation, command: AuditCommand) -> Result {
    match command {
        AuditCommand::List(args) => list(invocation, *args).await,
        AuditCommand::Resume => {
            let resumed: AuditResumptionBody = invocation.request(operations::resume_audit())?.json().await?;
            invocation.out.value(&resumed, "", || describe_resumption(&resumed))
        }
        AuditCommand::Verify(_) => {
            let verified: AuditVerificationBody =
                invocation.request(operations::verify_audit())?.json().await?;
            let text = match verified.first_bad {
                None => format!("All {} records are unchanged.", verified.records),
                Some(bad) => format!("Record {bad} was changed or is missing."),
            };
            invocation.out.value(&verified, "", || text)?;
            if verified.intact { Ok(()) } else { Err(Failure::silent(exit::FAILED)) }
        }
    }
}

fn describe_resumption(resumed: &AuditResumptionBody) -> String {
    if !resumed.was_stopped {
        return "The audit had not stopped. Nothing was changed.".to_owned();
    }
    let continues =
        format!("The audit continues with the changes after revision {}.", resumed.after_revision);
    match resumed.foreign_scopes {
        0 => continues,
        count => format!(
            "{continues}\nProjects and environments that this cluster lacks, and whose roles were removed: {count}. The \
             audit record audit.resume names them."
        ),
    }
}

async fn list(invocation: &Invocation, args: ListArgs) -> Result {
    let ListArgs { platform, actor, action, resource, outcome, from, until, limit, after, follow } = args;
    let after = after.or_else(|| follow.then(|| if from.is_some() { "start" } else { "now" }.to_owned()));
    let call = match (platform, after.is_some()) {
        (true, true) => invocation.request(operations::list_audit_events())?.untyped(),
        (true, false) => invocation.request(operations::search_audit())?.untyped(),
        (false, true) => invocation.project()?.request(operations::list_project_audit_events()).untyped(),
        (false, false) => invocation.project()?.request(operations::search_project_audit()).untyped(),
    };

    // The filter of a search is audited, and an erasure would not remove an address from it.
    let actor = match actor {
        Some(address) if address.contains('@') => {
            let address = address.strip_prefix("user:").unwrap_or(&address);
            Some(format!("user:{}", super::user::id(invocation, address).await?))
        }
        other => other,
    };

    let call = call.query_if("actor", actor).query_if("action", action).query_if("resource", resource);
    let [from, until] = [&from, &until].map(|time| time.as_ref().map(GivenTime::announce));
    let call = call.query_if("outcome", outcome).query_if("from", from).query_if("until", until);
    if let Some(cursor) = after {
        return read_forwards(invocation, call, cursor, follow).await;
    }

    // One more record shows whether the list is complete.
    let wanted = limit.saturating_add(1);
    let mut pages = call.query("page_size", wanted.min(1000)).pages::<AuditRecordBody>().take(wanted);
    let mut records = Vec::new();
    while let Some(record) = pages.next().await {
        records.push(record?);
    }
    let has_more = records.len() > limit;
    records.truncate(limit);

    let table = ListTable::new("records", "WHEN", |record: &AuditRecordBody| ago(&record.created_at))
        .column("ACTION", |record| record.action.clone())
        .column("OUTCOME", |record| record.outcome.clone())
        .column("BY", |record| record.actor_email.clone().unwrap_or_else(|| record.actor.clone()))
        .column("RESOURCE", |record| record.resource.clone())
        .column("REQUEST", |record| record.request_id.clone());
    invocation.out.list(&records, &table)?;
    if has_more && invocation.out.is_text() {
        note("There are older records. To see them, raise --limit, or read all with --after start.");
    } else if records.is_empty() && !platform && invocation.out.is_text() {
        note("Only the project was searched. For users, sign-ins and the cluster, add --platform.");
    }
    Ok(())
}

async fn read_forwards(invocation: &Invocation, call: Call, mut cursor: String, follow: bool) -> Result {
    let mut has_begun = false;
    let mut is_failing = false;
    loop {
        match call.clone().query("after", &cursor).json::<AuditEventsBody>().await {
            Ok(batch) => {
                for record in &batch.items {
                    print_record(invocation, record)?;
                }
                cursor = batch.cursor;
                has_begun = true;
                is_failing = false;
                if batch.has_more {
                    continue;
                }
            }
            Err(error) if follow && has_begun && error.is_temporary() => {
                if !is_failing {
                    note(&format!("Retrying: {error}"));
                }
                is_failing = true;
            }
            Err(error) => return Err(error.into()),
        }

        if !follow {
            note(&format!("Continue with --after {cursor}"));
            return Ok(());
        }
        tokio::time::sleep(FOLLOW_PAUSE).await;
    }
}

fn print_record(invocation: &Invocation, record: &AuditRecordBody) -> Result {
    match invocation.out.format() {
        Some(Format::Json) => return invocation.out.data(&json_text(record)?),
        Some(Format::Yaml) => invocation.out.text("---")?,
        _ => {}
    }
    let AuditRecordBody { number, head, created_at, action, outcome, resource, .. } = record;
    let actor = record.actor_email.as_ref().unwrap_or(&record.actor);
    let line = || inert(&format!("{created_at}  {action}  {outcome}  {actor}  {resource}"));
    invocation.out.value(record, &format!("{number}-{head}"), line)
}
