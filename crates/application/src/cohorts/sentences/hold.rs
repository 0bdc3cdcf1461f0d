//! What a rollout in progress is doing.

use super::obstacle::{advice, awaited};
use super::words::command;
use rollout_rules::{Blocker, HoldReason, RolloutMoment};

pub(crate) const PASSED: &str = "The bake has ended well, and the next step follows.";
pub(crate) const JUST_STEPPED: &str = "It has just taken a step, and waits for the reports of the instances.";
pub(crate) const REJECTED: &str = "The cohort has reported a failure, and the leader judges it now.";
pub(crate) const AWAITS_UPGRADE: &str =
    "An older release began it, so nobody judges it now. It starts again after `guardian cluster activate`.";
pub(crate) const NO_LEADER: &str = "It waits for a leader of the cluster; see `guardian cluster status`.";

pub(crate) fn hold(reason: &HoldReason, moment: &RolloutMoment<'_>) -> String {
    let command = |words| command(moment.request, words);
    match reason {
        HoldReason::Paused => {
            format!(
                "It is paused, and a failure still aborts it; continue with {}.",
                command("change resume")
            )
        }
        HoldReason::Waiting(wait) => {
            let awaited = awaited(wait);
            let full_stop = if awaited.ends_with(['…', '.']) { "" } else { "." };
            format!("It waits for {awaited}{full_stop} {}", advice(&wait.obstacle, moment))
        }
        HoldReason::NewLeader => {
            "It waits a few seconds for all instances to report to the new leader.".to_owned()
        }
        HoldReason::AwaitingReaders => {
            "No instance is known to read the change. Because a node or an instance has just started or stopped, it \
             waits up to a minute for one to report."
                .to_owned()
        }
        HoldReason::NewerGuard => format!(
            "Instances fail, but a newer change may be the cause, so its guard decides first; {} undoes this one now.",
            command("change undo")
        ),
        HoldReason::Admitting => format!(
            "It gives the change to more instances, at most {} % of a service at a time over all rollouts.",
            moment.plan.pace_percent()
        ),
        HoldReason::Baking if !moment.is_guard() && moment.stage().manual && !moment.rollout.is_released => {
            "The cohort runs the change, and the stage bakes; a failure aborts it, and otherwise it waits for \
             somebody to advance it."
                .to_owned()
        }
        HoldReason::Baking => {
            "The cohort runs the change, and the stage bakes; Guardian goes on or aborts by itself."
                .to_owned()
        }
        HoldReason::BakingUntested => {
            "No instance tests the change in this stage, which passes after its bake and its checks."
                .to_owned()
        }
        HoldReason::ConfirmingBake => {
            "The bake is over, and it waits for the cohort to show that it is still healthy.".to_owned()
        }
        HoldReason::AwaitingStart => format!(
            "The change is applied, but only a restart tests it. The guard waits for the first process that starts with it, \
             and undoes it if that one fails; {} does so now.",
            command("change undo")
        ),
        HoldReason::Guarding if moment.request.start_wait().is_some() => format!(
            "A process has started with the change, and the guard undoes it if such processes fail; {} does so now.",
            command("change undo")
        ),
        HoldReason::Guarding if moment.request.has_skipped_bakes() => format!(
            "The change is applied. Only clients without reports read it, so nothing but an alarm can undo it; {} does so now.",
            command("change undo")
        ),
        HoldReason::Guarding => format!(
            "The change is applied, and the guard undoes it if instances fail; {} does so now.",
            command("change undo")
        ),
        HoldReason::ConfirmingGuard => {
            "The guard's time is over, and it waits for all instances to show that they are still healthy.".to_owned()
        }
        HoldReason::GuardingAfresh => {
            "The guard's time is over, but another change was stopped here. It goes on until the instances have given that \
             one up, and have run for a minute without it."
                .to_owned()
        }
        HoldReason::GuardingAfterCrash(instance) => format!(
            "The change is applied, and {instance} has crashed once, so the guard watches for longer. A second crash undoes \
             the change; {} does so now.",
            command("change undo")
        ),
        HoldReason::GuardingBesideRollout => {
            "The guard's time is over, but instances fail during a newer rollout. It goes on until that shows which change \
             is the cause."
                .to_owned()
        }
        HoldReason::Manual => {
            format!(
                "The stage is healthy, and waits for somebody to advance it with {}.",
                command("change advance")
            )
        }
        HoldReason::NextStepNeedsNode => {
            "It waits for instances whose node the leader does not hear. See `guardian cluster status`."
                .to_owned()
        }
        HoldReason::Blocked(blocker) => blocked(*blocker).to_owned(),
        HoldReason::BrokenInvariant(_) => format!(
            "Guardian has found an error in its own decision, and holds the change where it is. Take it back with {}, \
             and report the error in the leader's log.",
            command("change undo")
        ),
    }
}

fn blocked(blocker: Blocker) -> &'static str {
    match blocker {
        Blocker::ReadOnly => "The cluster is read-only; the rollout goes on when it accepts changes again.",
        Blocker::Suspended => "The project is suspended; the rollout goes on when the project is resumed.",
        Blocker::Frozen => "An environment that it reaches is frozen; the rollout goes on after the freeze.",
        Blocker::ApprovalsMissing => "It lacks approvals now; the rollout goes on once it has them.",
        Blocker::PlanTooLoose => {
            "A policy now demands a more careful plan; abort the rollout, and propose the change again."
        }
        Blocker::DiskFull => "A disk of the cluster is full; the rollout goes on once there is space.",
        Blocker::CommitFailed => "The cluster did not accept the next step; the leader tries again.",
    }
}
