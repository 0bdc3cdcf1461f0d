//! Sorts the readers of a change by their answers, and turns those into the result of the wait.

use super::instances::{crash_text, key_and_reason};
use crate::output::{INSTANCES_SHOWN_MAX, counted, inert, named, note, span, tally};
use guardian_client::api::{HealthStateBody, InstanceBody, REPORT_WITHIN_MS_MAX};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;
use std::time::Duration;

/// More readers may delay their reports, and their list is expensive.
pub(super) const FEW_READERS_MAX: usize = 200;

/// The readers that have accepted a change.
#[derive(Debug, Default)]
pub struct ReachedReaders {
    applied: u64,
    /// They have read a changed key only at their start.
    needing_restart: Vec<String>,
}

impl ReachedReaders {
    pub fn is_empty(&self) -> bool {
        self.applied == 0 && self.needing_restart.is_empty()
    }

    pub fn text(&self) -> String {
        if self.is_empty() {
            return "No live instance reads it.".to_owned();
        }
        let applied =
            (self.applied > 0).then(|| format!("Applied by {}.", counted(&self.applied, "instance")));
        applied.into_iter().chain(self.restart_text()).collect::<Vec<_>>().join("\n")
    }

    pub(super) fn restart_text(&self) -> Option<String> {
        let names = named(self.needing_restart.iter().cloned())?;
        let caution = if self.needing_restart.len() > 1 { " Restart one of them first." } else { "" };
        Some(format!(
            "The change needs a restart of {}: {names}.{caution}",
            counted(&self.needing_restart.len(), "instance")
        ))
    }
}

/// What the readers have answered. The lists have a line for each instance.
#[derive(Debug, Default)]
pub(super) struct ReaderAnswers {
    pub(super) reached: ReachedReaders,
    /// With those that have crashed with the change.
    pub(super) rejected: Vec<String>,
    pub(super) held_back: Vec<String>,
    pub(super) pending: Vec<String>,
    /// They were live during the wait.
    lost: Vec<String>,
    /// They were unhealthy before the change, and still are.
    pub(super) sick: Vec<String>,
    pub(super) is_incomplete: bool,
    /// Whether a pending reader has a client that says when it needs a restart.
    pub(super) may_report_restart: bool,
}

impl ReaderAnswers {
    pub(super) fn add(
        &mut self,
        instance: &InstanceBody,
        place: &str,
        keys: Option<&BTreeSet<String>>,
        has_answered: bool,
    ) {
        let line = |text: &str| inert(&format!("{} in {place}: {text}", instance.id));
        let is_changed = |key: &String| keys.is_none_or(|keys| keys.contains(key));
        if let Some(crash) = crash_text(instance) {
            let lines = if has_answered { &mut self.rejected } else { &mut self.lost };
            lines.push(line(&crash));
            return;
        }

        self.may_report_restart |= !has_answered && instance.measures.is_some();
        match instance.rejected.iter().find(|rejected| is_changed(&rejected.key)) {
            Some(rejected) if has_answered && instance.held_back.contains(&rejected.key) => {
                self.held_back.push(line(&key_and_reason(rejected)));
            }
            Some(rejected) if has_answered => {
                self.rejected.push(line(&format!("rejected {}", key_and_reason(rejected))));
            }
            None if has_answered && instance.needs_restart.iter().any(is_changed) => {
                self.reached.needing_restart.push(format!("{} in {place}", instance.id));
            }
            None if has_answered => self.reached.applied += 1,
            _ if instance.state == "lost" => self.lost.push(line("lost")),
            _ if instance.health.as_ref().is_some_and(|health| health.state == HealthStateBody::Failing) => {
                self.sick.push(line("unhealthy since before the change"));
            }
            _ => self.pending.push(line("no answer")),
        }
    }

    pub(super) fn counts(&self) -> String {
        tally(&[
            (self.reached.applied, "applied"),
            (self.reached.needing_restart.len() as u64, "to restart"),
            (self.pending.len() as u64, "pending"),
            (self.rejected.len() as u64, "rejected"),
            (self.held_back.len() as u64, "held back"),
            (self.lost.len() as u64, "lost"),
        ])
    }

    pub(super) fn verdict(self, timeout: Duration, readers: usize) -> Result<ReachedReaders> {
        if self.is_incomplete {
            note("warning: the node does not hear from all members, so it may not know all readers");
        }
        for line in self.sick.iter().take(INSTANCES_SHOWN_MAX) {
            note(&format!("warning: {line}"));
        }

        let counts = self.counts();
        let silent = self.lost.len() + self.pending.len();
        let failure = if !self.rejected.is_empty() {
            let instances = counted(&self.rejected.len(), "instance");
            Failure::new(exit::READER_REJECTED, format!("the change was made, but {instances} rejected it"))
                .advise("the change stays until you correct it or run `guardian rollback KEY`; with --stages, a rejected change undoes itself")
        } else if !self.held_back.is_empty() {
            let instances = counted(&self.held_back.len(), "instance");
            let message = format!("the change was made, but another config keeps it from {instances}");
            Failure::new(exit::READER_REJECTED, message)
                .advise("the change arrives once you correct the rejected config, or roll it back")
        } else if silent > 0 {
            let instances = counted(&silent, "instance");
            let time = span(timeout.as_secs());
            let message = format!("the change was made, but {instances} did not answer within {time}");
            let may_be_late =
                readers > FEW_READERS_MAX && timeout <= Duration::from_millis(REPORT_WITHIN_MS_MAX);
            Failure::new(exit::TIMED_OUT, message).advise(if may_be_late {
                "they may lack the change, or only report late, as large fleets do; use a longer --wait-timeout"
            } else {
                "see who runs what: guardian instance list --key KEY"
            })
        } else {
            return Ok(self.reached);
        };

        let lines = self.rejected.into_iter().chain(self.held_back).chain(self.lost).chain(self.pending);
        Err(lines
            .take(INSTANCES_SHOWN_MAX)
            .fold(failure, Failure::detail)
            .detail(format!("in all: {counts}")))
    }
}
