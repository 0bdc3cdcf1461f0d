//! Bounds how far a change walks through a service if it ends its processes politely. The first shutdowns look like a
//! scale-in or a deploy. But those also stop instances outside the cohort, and they do not follow the replacements.

use super::cohort_ends::CohortEnd;
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::{GroupVerdict, RuleFinding};
use crate::survey::{ClassifiedInstance, CohortRole};
use crate::thresholds::restarts::{EXITS_MIN, QUIET_TIME, QUIET_WAIT_MAX};
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, Obstacle};

/// The shutdowns in the cohort of one service group, in the present stage.
#[derive(Debug, Default)]
pub(crate) struct ExitMemory {
    state: ExitState,
    /// The shutdowns up to this time have had their wait.
    judged_until: Option<SteadyTime>,
    has_lost_replacement: bool,
}

#[derive(Clone, Copy, Debug, Default)]
enum ExitState {
    #[default]
    Ordinary,
    AwaitingQuiet {
        since: SteadyTime,
    },
    /// One replacement may be admitted, and must bake before the others follow.
    TryingOne {
        since: SteadyTime,
    },
}

/// How far the cohort may be filled again.
#[derive(Debug)]
enum Refill {
    Freely,
    AtMost(usize),
    Held(Obstacle),
}

impl ExitMemory {
    pub(crate) fn judge(&mut self, facts: &GroupFacts<'_>) -> RuleFinding {
        let moment = facts.moment;
        let leaves_stable = facts.takes_only_a_part() && !moment.is_cohort_open();
        let applies = moment.rules.bounds_exits()
            && leaves_stable
            && !facts.group.is_all_unhealthy
            && !facts.is_untested();
        if !applies {
            return RuleFinding::NOTHING;
        }

        match self.refill(facts) {
            Ok(Refill::Freely) => RuleFinding::NOTHING,
            Ok(Refill::AtMost(admissions_max)) => RuleFinding { admissions_max, ..RuleFinding::NOTHING },
            Ok(Refill::Held(obstacle)) => RuleFinding::of(GroupVerdict::Suspicious(obstacle)),
            Err(reason) => RuleFinding::of(GroupVerdict::Failed(reason)),
        }
    }

    /// Rule `repeated_exits`: after two unexplained shutdowns, nobody is admitted until the stable instances have been
    /// quiet for a minute. If a replacement has ended too, the rollout then aborts, unless stable instances have left
    /// and this is the first time. Otherwise one replacement bakes alone. A replacement is a process that got the
    /// candidate after the first shutdown. An abort also needs as many shutdowns as `abort_after_failures`.
    fn refill(&mut self, facts: &GroupFacts<'_>) -> Result<Refill, AbortReason> {
        let now = facts.moment.now;
        let shutdowns = &facts.unusual.shutdowns;
        // An id that returns keeps its place, so it takes the change no further. The rule `restart_loop` judges that.
        let has_leavers = shutdowns.ends.iter().any(|exit| exit.instance.role() != CohortRole::Tester);
        let Some(first_exit) = shutdowns.ends.iter().map(|exit| exit.at).min().filter(|_| has_leavers) else {
            self.state = ExitState::Ordinary;
            return Ok(Refill::Freely);
        };

        let is_repeated = shutdowns.ends.len() >= EXITS_MIN && shutdowns.are_unexplained;
        let new_exits: Vec<&CohortEnd<'_>> =
            shutdowns.ends.iter().filter(|exit| Some(exit.at) > self.judged_until).collect();
        if is_repeated && !new_exits.is_empty() && !matches!(self.state, ExitState::AwaitingQuiet { .. }) {
            self.state = ExitState::AwaitingQuiet { since: now };
        }

        let stable_exit = last_stable_exit(facts).filter(|at| *at + QUIET_TIME >= first_exit);
        if let ExitState::AwaitingQuiet { since } = self.state {
            let has_replacement_ended = new_exits.iter().any(|exit| exit.run.began > first_exit);
            if now < (stable_exit.unwrap_or(since).max(since) + QUIET_TIME).min(since + QUIET_WAIT_MAX) {
                let is_held = has_replacement_ended || facts.places.vacant > 0;
                return Ok(if is_held { held(facts) } else { Refill::AtMost(0) });
            }

            let is_caused = has_replacement_ended && (stable_exit.is_none() || self.has_lost_replacement);
            if is_caused && shutdowns.ends.len() >= facts.moment.plan.abort_after_failures as usize {
                return Err(AbortReason::RepeatedExits(facts.unusual.instances()));
            }
            self.has_lost_replacement |= has_replacement_ended;
            self.judged_until = new_exits.iter().map(|exit| exit.at).max().or(self.judged_until);
            self.state = ExitState::TryingOne { since };
        }

        let is_scale_in = stable_exit.is_some() && !self.has_lost_replacement;
        let spared = spare_last_stable(facts, first_exit, is_repeated).filter(|_| !is_scale_in);
        Ok(spared.unwrap_or_else(|| self.try_one(facts)))
    }

    fn try_one(&mut self, facts: &GroupFacts<'_>) -> Refill {
        let ExitState::TryingOne { since } = self.state else { return Refill::Freely };
        let replacement = facts.testers.iter().find(|tester| tester.membership.admitted > Some(since));

        match replacement {
            None => Refill::AtMost(1),
            Some(tester) if has_baked(tester, facts) => {
                self.state = ExitState::Ordinary;
                Refill::Freely
            }
            Some(tester) if tester.is_ready_with_change() && facts.places.vacant > 0 => {
                let deadline = tester.membership.admitted.unwrap_or(since) + facts.bake_time + QUIET_TIME;
                let group = facts.group.name.clone();
                if facts.moment.now < deadline {
                    held(facts)
                } else {
                    Refill::Held(Obstacle::NoWholeBake { group })
                }
            }
            Some(_) => Refill::AtMost(0),
        }
    }
}

/// Rule `last_stable_instance`: it replaces nobody after two unexplained shutdowns, and after one only once a successor
/// has had a minute to appear. A scale-in and an instance that has baked lift this.
fn spare_last_stable(facts: &GroupFacts<'_>, first_exit: SteadyTime, is_repeated: bool) -> Option<Refill> {
    let stable: Vec<_> =
        facts.group.outside_cohort().filter(|instance| instance.history.is_present()).collect();
    // The successor of a single instance is the only one that can test the change.
    let is_last = matches!(stable[..], [only] if only.process().began < facts.moment.stage_began);
    if !is_last || facts.places.vacant == 0 || facts.testers.iter().any(|tester| has_baked(tester, facts)) {
        return None;
    }

    if is_repeated {
        Some(Refill::Held(Obstacle::NoHealthyInstance))
    } else {
        (facts.moment.now.since(first_exit) < QUIET_TIME.min(facts.bake_time)).then(|| held(facts))
    }
}

fn held(facts: &GroupFacts<'_>) -> Refill {
    Refill::Held(Obstacle::UnexplainedExits(facts.unusual.instances()))
}

fn has_baked(tester: &ClassifiedInstance, facts: &GroupFacts<'_>) -> bool {
    tester.runs().last().and_then(|(_, run)| run?.healthy_for).is_some_and(|time| time >= facts.whole_run)
}

/// When a healthy process without the change last ended.
fn last_stable_exit(facts: &GroupFacts<'_>) -> Option<SteadyTime> {
    let healthy = facts.group.instances.iter().filter(|instance| instance.was_healthy_when_last_heard());
    let stable = healthy.flat_map(ClassifiedInstance::runs).filter(|(_, run)| run.is_none());
    stable.filter_map(|(process, _)| process.ended_at()).max()
}
