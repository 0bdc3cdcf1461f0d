//! `guardian policy weekly-freeze`. The server checks days, times and zones.

use super::draft::ProtectedArg;
use super::text::long_length;
use crate::change::ChangeArgs;
use crate::invocation::Invocation;
use crate::prompt::{confirm, is_terminal};
use clap::Subcommand;
use guardian_client::api::{Code, PolicyPut, WeeklyFreezeBody};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// `guardian policy weekly-freeze`.
#[derive(Debug, Subcommand)]
pub enum WeeklyFreezeVerb {
    /// Add a time of every week in which an environment accepts only emergency changes
    #[command(
        after_help = "Example: guardian policy weekly-freeze add prod --from 'fri 16:00' --until 'mon 08:00' --time-zone Europe/Berlin --reason weekend"
    )]
    Add {
        #[command(flatten)]
        protected: ProtectedArg,
        /// Start, such as 'fri 16:00'
        #[arg(long, value_name = "DAY_AND_TIME")]
        from: String,
        /// End, such as 'mon 08:00'
        #[arg(long, value_name = "DAY_AND_TIME")]
        until: String,
        /// IANA name of the zone, such as Europe/Berlin or UTC
        #[arg(long, value_name = "ZONE")]
        time_zone: String,
        /// Shown to those whose changes are refused
        #[arg(long, value_name = "TEXT")]
        reason: String,
        /// Do not ask before a freeze that covers most of the week
        #[arg(short, long)]
        yes: bool,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Remove a weekly freeze. During a freeze, this needs --emergency
    #[command(after_help = "Example: guardian policy weekly-freeze remove prod --number 1 --propose")]
    Remove {
        #[command(flatten)]
        protected: ProtectedArg,
        /// Its number in `guardian policy show`
        #[arg(long, value_name = "N")]
        number: usize,
        #[command(flatten)]
        change: ChangeArgs,
    },
}

pub(super) async fn run(invocation: &Invocation, command: &WeeklyFreezeVerb) -> Result {
    match command {
        WeeklyFreezeVerb::Add { protected, from, until, time_zone, reason, yes, change } => {
            let edit = |policy: &mut PolicyPut, _| {
                let new = WeeklyFreezeBody::new(from, until, time_zone, reason);
                let all = policy.weekly_freezes.get_or_insert_default();
                if !all.contains(&new) {
                    all.push(new);
                }
                Ok(())
            };
            let draft = protected.draft(invocation, change, Some(0), edit).await?;

            if let Some(length) = long_length(from, until).filter(|_| is_terminal() && !change.dry_run) {
                confirm(&format!("{length} Add this weekly freeze?"), *yes)?;
            }
            draft.submit(invocation, change).await
        }
        WeeklyFreezeVerb::Remove { protected, number, change } => {
            let name = protected.name(invocation)?;
            let edit = |policy: &mut PolicyPut| {
                let all = policy.weekly_freezes.get_or_insert_default();
                if !(1..=all.len()).contains(number) {
                    let failure =
                        Failure::new(exit::NOT_FOUND, format!("{name} has no weekly freeze {number}"));
                    return Err(failure.advise(format!("see `guardian policy show {name}`")));
                }
                all.remove(number - 1);
                Ok(())
            };

            protected.rewrite(invocation, change, None, edit).await.map_err(|failure| match failure.code {
                Some(Code::Frozen) => {
                    failure.advise("during a freeze, repeat the command with --emergency REASON")
                }
                _ => failure,
            })
        }
    }
}
