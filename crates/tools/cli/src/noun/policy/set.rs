//! `guardian policy set`: the approvals, the minimum plan and the order of an environment.

use super::draft::ProtectedArg;
use crate::change::ChangeArgs;
use crate::complete;
use crate::invocation::Invocation;
use crate::noun::whole;
use crate::output::note;
use crate::prompt;
use crate::staging::MinPlanArgs;
use clap::Args;
use guardian_client::api::{Code, PolicyPut, RoleMemberBody, operations};
use guardian_toolkit::failure::Result;

/// `guardian policy set`.
#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option")]
pub struct SetArgs {
    #[command(flatten)]
    protected: ProtectedArg,
    /// Number of users who must approve a change. With 0, only freezes and the minimum plan apply. Default for a new policy: 1
    #[arg(long, value_name = "N")]
    approvals: Option<u32>,
    /// Id or e-mail address of a user whose approval counts. May be repeated; replaces the list
    #[arg(long = "approver", value_name = "USER")]
    approvers: Vec<String>,
    /// Count every user with the permission to approve
    #[arg(long, conflicts_with = "approvers")]
    any_approver: bool,
    /// Let commands start the rollout of a change that needs no approval, and let kills and rollbacks skip the stages.
    /// A new policy has this; it loosens an existing one
    #[arg(long)]
    automatic: bool,
    /// Decline or take back --automatic
    #[arg(long, conflicts_with = "automatic")]
    no_automatic: bool,
    /// Take a change only after this environment, if the change reaches both. May be repeated; replaces the list
    #[arg(long, value_name = "NAME", add = complete::environments())]
    after: Vec<String>,
    /// Take back --after
    #[arg(long, conflicts_with = "after")]
    no_after: bool,
    #[command(flatten)]
    plan: MinPlanArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(super) async fn set(invocation: &Invocation, args: &SetArgs) -> Result {
    let ids = user_ids(invocation, &args.approvers).await?;
    let names_approvals = args.approvals.is_some() || args.any_approver || !ids.is_empty();
    let names_order = args.no_after || !args.after.is_empty();
    let only_adjusts_stages =
        !names_approvals && (args.plan.is_given() || names_order || args.automatic || args.no_automatic);

    let edit = |policy: &mut PolicyPut, is_by_name: bool| {
        // The first policy that somebody sets demands an approval, unless it only adjusts the stages that are there.
        let default = if is_by_name && !only_adjusts_stages { 1 } else { policy.approvals };
        policy.approvals = args.approvals.unwrap_or(default);
        if args.any_approver || !ids.is_empty() {
            policy.approvers = (!ids.is_empty()).then_some(ids);
        }
        if args.automatic {
            policy.automatic = Some(true);
        } else if args.no_automatic {
            policy.automatic = Some(false);
        }
        if names_order {
            policy.after = Some(args.after.clone());
        }
        args.plan.edit(&mut policy.min_plan)
    };

    let draft = args.protected.draft(invocation, &args.change, Some(1), edit).await?;
    let needs_approvers = draft.body.approvals > 0;
    let has_plan = draft.body.min_plan.is_some();
    let is_automatic = draft.body.automatic != Some(false);

    // Someone who works alone could take the approval back only with an emergency change. A script cannot answer.
    if draft.is_new && has_plan && !names_approvals {
        note(
            "warning: a new policy also demands another user's approval, even for loosening it; for stages alone, give \
             --approvals 0",
        );
        if prompt::is_terminal() && !args.change.dry_run {
            prompt::confirm("Demand an approval too?", false)?;
        }
    }
    draft.submit(invocation, &args.change).await?;

    if has_plan && !is_automatic && !args.no_automatic {
        advise_automatic(invocation, args.protected.name(invocation)?);
    }
    if needs_approvers {
        note(
            "note: approvers need the permission change:request:approve (role admin), and the author never counts",
        );
    }
    Ok(())
}

/// Tells how to make a policy with a minimum plan automatic.
pub fn advise_automatic(invocation: &Invocation, name: &str) {
    invocation.hint(&format!(
        "note: the policy is not automatic, so each change needs --propose, and even a kill takes stages. To make it \
         automatic: guardian policy set {name} --automatic --propose --wait"
    ));
}

/// Resolves e-mail addresses. The members of the project come first, because its administrators may not list all users.
async fn user_ids(invocation: &Invocation, users: &[String]) -> Result<Vec<String>> {
    let mut members: Vec<RoleMemberBody> = Vec::new();
    if users.iter().any(|user| user.contains('@')) {
        match whole(invocation.project()?.request(operations::list_project_members())).pages().all().await {
            Err(error) if error.code() == Some(Code::Forbidden) => {}
            found => members = found?,
        }
    }
    let mut ids = Vec::new();
    for user in users {
        let is_user = |member: &&RoleMemberBody| {
            member.email.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(user))
        };
        let id = match members.iter().find(is_user) {
            Some(member) => member.subject.clone(),
            None => crate::noun::user::id(invocation, user).await.map_err(|failure| match failure.code {
                Some(Code::Forbidden) => failure
                    .during(format_args!("cannot look up {user}"))
                    .advise("give the id of the user, which `guardian whoami` shows to that user"),
                _ => failure,
            })?,
        };
        ids.push(id.strip_prefix("user:").unwrap_or(&id).to_owned());
    }
    ids.sort_unstable();
    ids.dedup();
    Ok(ids)
}
