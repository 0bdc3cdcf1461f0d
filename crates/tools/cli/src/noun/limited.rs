//! `guardian cluster limited` and `guardian user sign-in-delay`: principals at a limit.

use crate::invocation::Invocation;
use crate::output::{ListTable, ago, note};
use guardian_client::api::{LimitedListBody, LimitedPrincipalBody, SignInDelayBody, operations};
use guardian_toolkit::failure::Result;

pub async fn list(invocation: &Invocation) -> Result {
    let limited: LimitedListBody = invocation.request(operations::list_limited_principals())?.json().await?;
    let what = "principal was limited in the last hour";
    let table = ListTable::new(what, "PRINCIPAL", |limited: &LimitedPrincipalBody| limited.principal.clone())
        .column("PROJECT", |limited| limited.project.clone().unwrap_or_default())
        .column("LIMIT", |limited| limited.limit.clone())
        .column("REFUSED", |limited| limited.refused.to_string())
        .column("LAST", |limited| ago(&limited.last_refused_at));
    invocation.out.list(&limited.items, &table)?;
    if limited.unreported_members > 0 {
        note(&format!(
            "warning: the counts of {} of the members are missing: no response",
            limited.unreported_members
        ));
    }
    Ok(())
}

/// `user` is the account with the id `id`, as it was named on the command line.
pub async fn sign_in_delay(invocation: &Invocation, user: &str, id: &str, lift: bool) -> Result {
    if lift {
        invocation.request(operations::lift_sign_in_delay(id))?.send().await?;
        return invocation.out.text(&format!("The failed sign-ins of {user} no longer count."));
    }
    let delay: SignInDelayBody = invocation.request(operations::get_sign_in_delay(id))?.json().await?;
    invocation.out.value(&delay, user, || match delay.delay_seconds {
        0 => format!("{user} has no delay. Recent failures: {}.", delay.failures),
        seconds => format!(
            "{user} must wait up to {seconds} s after {} failures. Lift it: guardian user sign-in-delay {user} --lift",
            delay.failures
        ),
    })
}
