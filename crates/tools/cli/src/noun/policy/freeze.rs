//! `guardian policy freeze` and `unfreeze`: single periods in which an environment accepts only emergency changes.

use super::draft::ProtectedArg;
use crate::change::ChangeArgs;
use crate::invocation::Invocation;
use crate::output::{ago, note, parse_time};
use clap::Args;
use guardian_client::api::{Code, FreezeBody, PolicyBody, PolicyPut};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;
use time::OffsetDateTime;

/// `guardian policy freeze`.
#[derive(Args, Debug)]
pub struct FreezeArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    /// Start of the freeze
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future, default_value = "now")]
    from: GivenTime,
    /// End of the freeze, such as 2h or 2026-12-01T08:00:00Z
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future)]
    until: GivenTime,
    /// Shown to those whose changes are refused
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    change: ChangeArgs,
}

/// `guardian policy unfreeze`.
#[derive(Args, Debug)]
pub struct UnfreezeArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    /// Lift the freezes that include this time
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future, default_value = "now")]
    covering: GivenTime,
    /// Lift all freezes, except the weekly ones
    #[arg(long, conflicts_with = "covering")]
    all: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(super) async fn freeze(invocation: &Invocation, args: &FreezeArgs) -> Result {
    let now = OffsetDateTime::now_utc();
    let until = args.until.timestamp();
    if args.until.instant() <= now {
        return Err(Failure::usage(format!("--until: {until} has passed, so nothing would be frozen")));
    }
    let edit = |policy: &mut PolicyPut| {
        // Freezes that have ended would fill the policy.
        policy.freezes.retain(|freeze| !has_ended(freeze, now));
        policy.freezes.push(FreezeBody::new(args.from.timestamp(), until, &args.reason));
        Ok(())
    };
    args.protected.rewrite(invocation, &args.change, Some(0), edit).await
}

pub(super) async fn unfreeze(invocation: &Invocation, args: &UnfreezeArgs) -> Result {
    let name = args.protected.name(invocation)?;
    let time = &args.covering;
    let edit = |policy: &mut PolicyPut| {
        let lifts = |freeze: &mut FreezeBody| args.all || covers(freeze, time.instant());
        let lifted: Vec<FreezeBody> = policy.freezes.extract_if(.., lifts).collect();

        let now = OffsetDateTime::now_utc();
        if args.change.review.proposes() && lifted.iter().any(|freeze| covers(freeze, now)) {
            note(
                "warning: the freeze is in force, so it also holds the request to lift it; to lift it now, use --emergency REASON",
            );
        }
        if policy.weekly_freezes.as_ref().is_some_and(|all| !all.is_empty()) {
            note("note: this ignores weekly freezes; see `guardian policy weekly-freeze remove --help`");
        }

        if !lifted.is_empty() {
            return Ok(());
        }
        let when = if args.all { String::new() } else { format!(" at {}", time.timestamp()) };
        let failure = Failure::new(exit::NOT_FOUND, format!("{name} has no freeze{when}"));
        Err(failure
            .advise(format!("see `guardian policy show {name}`, and select a freeze with --covering TIME")))
    };

    args.protected.rewrite(invocation, &args.change, Some(0), edit).await.map_err(|failure| {
        match failure.code {
            Some(Code::Frozen) => {
                failure.advise("during a freeze, repeat the command with --emergency REASON")
            }
            _ => failure,
        }
    })
}

/// The end of the freeze in force, or the start of the next one.
pub(super) fn next_freeze(policy: &PolicyBody) -> String {
    let now = OffsetDateTime::now_utc();
    let next = policy
        .freezes
        .iter()
        .chain(&policy.next_weekly_freeze)
        .filter(|freeze| !has_ended(freeze, now))
        .min_by_key(|freeze| parse_time(&freeze.from));
    match next {
        Some(freeze) if covers(freeze, now) => format!("ends {}", ago(&freeze.until)),
        Some(freeze) => format!("begins {}", ago(&freeze.from)),
        None => String::new(),
    }
}

fn has_ended(freeze: &FreezeBody, time: OffsetDateTime) -> bool {
    parse_time(&freeze.until).is_some_and(|until| until <= time)
}

fn covers(freeze: &FreezeBody, time: OffsetDateTime) -> bool {
    parse_time(&freeze.from).is_some_and(|from| from <= time) && !has_ended(freeze, time)
}
