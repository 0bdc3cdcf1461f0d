//! `guardian cluster audit-retention`: shows or sets the retention of the replicated audit chain.

use crate::invocation::Invocation;
use clap::Args;
use guardian_client::api::{AuditRetentionBody, AuditRetentionChange, operations};
use guardian_toolkit::failure::Result;
use std::num::NonZeroU64;

/// The argument that retains all entries.
const UNLIMITED: &str = "unlimited";

/// `guardian cluster audit-retention`.
#[derive(Args, Debug)]
pub struct AuditRetentionArgs {
    /// Permanently prune the entries that are older than this number of days, or `unlimited`
    #[arg(long, value_name = "DAYS", value_parser = days)]
    keep_days: Option<AuditRetentionChange>,
}

fn days(text: &str) -> std::result::Result<AuditRetentionChange, String> {
    let days = (text != UNLIMITED).then(|| text.parse().map(NonZeroU64::get)).transpose();
    days.map(AuditRetentionChange::new)
        .map_err(|_| format!("give a whole number of days from 1, or `{UNLIMITED}`"))
}

pub async fn run(invocation: &Invocation, args: AuditRetentionArgs) -> Result {
    if let Some(change) = args.keep_days {
        invocation.request(operations::set_audit_retention(&change))?.send().await?;
    }
    let retention: AuditRetentionBody = invocation.request(operations::get_audit_retention())?.json().await?;
    let name = retention.age_days.map_or_else(|| UNLIMITED.to_owned(), |days| days.to_string());
    invocation.out.value(&retention, &name, || text(&retention))
}

fn text(retention: &AuditRetentionBody) -> String {
    let kept = match retention.age_days {
        None => "all entries".to_owned(),
        Some(1) => "entries for 1 day".to_owned(),
        Some(days) => format!("entries for {days} days"),
    };
    let pruned = retention.anchor.as_ref().map_or_else(
        || "none".to_owned(),
        |anchor| format!("up to revision {} of {}", anchor.revision, anchor.created_at),
    );
    format!("The audit chain retains {kept}. Entries: {}. Pruned: {pruned}.", retention.entries)
}
