//! Reads the instances again and again, until each reader of a change has answered or the time is over.

use super::answers::{FEW_READERS_MAX, ReachedReaders, ReaderAnswers};
use super::instances::{instances_call, list_instances, reads};
use crate::output::LiveStatus;
use guardian_client::api::Code;
use guardian_client::{Error, ProjectClient};
use guardian_toolkit::advice::is_outage;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::pauses::doubling;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Minimum and maximum pause between two reads of the instances.
pub(super) const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// A shorter wait shows no progress.
const SHOWN_AFTER: Duration = Duration::from_secs(2);
/// How long a node that has just started may take to learn the instances of its peers.
const INCOMPLETE_MAX: Duration = Duration::from_secs(3);
/// An older crash is not blamed on a change. A repeated command waits for a revision from long ago.
const RECENT_CRASH_MS: u64 = 10_000;
pub(super) const SAMPLE_SIZE: usize = 20;
/// How often the whole list of more than [`FEW_READERS_MAX`] readers is read while a sample shows that the wait goes on.
/// Shorter than [`RECENT_CRASH_MS`], so that no crash is missed.
const WHOLE_LIST_INTERVAL: Duration = Duration::from_secs(5);

/// The changed keys of an environment; `None` if they are not known.
pub(super) type WrittenKeys = Option<BTreeSet<String>>;

#[derive(Debug)]
pub(super) struct ReaderWait<'a> {
    pub(super) project: &'a ProjectClient,
    pub(super) revision: u64,
    pub(super) reach: BTreeMap<String, WrittenKeys>,
    /// The environment, credential and id of each reader that was live during the wait.
    pub(super) live: BTreeSet<[String; 3]>,
}

impl ReaderWait<'_> {
    pub(super) async fn run(mut self, mut status: LiveStatus, timeout: Duration) -> Result<ReachedReaders> {
        let started = Instant::now();
        let mut pauses = doubling(PAUSE_MIN, PAUSE_MAX);

        loop {
            // This precedes the read, so that a timeout is only reported from a read that began after it.
            let is_last = started.elapsed() >= timeout;
            match self.read(&mut status).await {
                Ok(answers) => {
                    let is_known = !answers.is_incomplete || started.elapsed() > INCOMPLETE_MAX;
                    if is_last || answers.pending.is_empty() && is_known {
                        status.clear();
                        return answers.verdict(timeout, self.live.len());
                    }
                    if started.elapsed() > SHOWN_AFTER {
                        let line = format!("waiting for the readers: {}", answers.counts());
                        status.show(line.clone(), &line, std::slice::from_ref(&line));
                    }
                }
                Err(error) if is_outage(&error) && !is_last => {}
                Err(error) => return Err(unknown(error.into())),
            }

            let next_list = (started.elapsed() + WHOLE_LIST_INTERVAL).min(timeout);
            for pause in pauses.by_ref() {
                tokio::time::sleep(pause.min(timeout.saturating_sub(started.elapsed()))).await;
                let may_sample = self.live.len() > FEW_READERS_MAX && started.elapsed() < next_list;
                if !may_sample || !self.has_pending_sample().await {
                    break;
                }
            }
        }
    }

    /// Whether one of the first instances that are behind is still awaited. After an error, the whole list decides.
    async fn has_pending_sample(&self) -> bool {
        for (environment, keys) in &self.reach {
            let call = instances_call(self.project, environment, keys.as_ref()).query("state", "behind");
            let Ok((list, _)) = list_instances(call, SAMPLE_SIZE).await else { return false };

            let mut answers = ReaderAnswers::default();
            for instance in list.items.iter().filter(|instance| reads(instance, keys.as_ref())) {
                answers.add(instance, environment, keys.as_ref(), instance.applied_revision >= self.revision);
            }
            if !answers.pending.is_empty() {
                return true;
            }
        }
        false
    }

    pub(super) async fn read(
        &mut self,
        status: &mut LiveStatus,
    ) -> std::result::Result<ReaderAnswers, Error> {
        let mut answers = ReaderAnswers::default();
        let mut hidden = Vec::new();

        for (environment, keys) in &self.reach {
            let call = instances_call(self.project, environment, keys.as_ref());
            let (list, revision) = match list_instances(call, usize::MAX).await {
                // The last environment is never left out, because a wait for no readers would pass for a success.
                Err(error)
                    if error.code() == Some(Code::Forbidden) && hidden.len() + 1 < self.reach.len() =>
                {
                    hidden.push(environment.clone());
                    continue;
                }
                listed => listed?,
            };
            answers.is_incomplete |= !list.complete;

            for instance in list.items.iter().filter(|instance| reads(instance, keys.as_ref())) {
                // An instance that was lost before the wait says nothing about the change, unless it crashed with it.
                let name = [environment, &instance.credential, &instance.id].map(String::clone);
                let has_just_crashed = instance.crash.is_some()
                    && instance.applied_revision >= self.revision
                    && instance.silent_ms < RECENT_CRASH_MS;
                if instance.state != "lost" || has_just_crashed {
                    self.live.insert(name);
                } else if !self.live.contains(&name) {
                    continue;
                }

                // A node that has the change also knows whether it alters anything for the instance.
                let has_answered = instance.applied_revision >= self.revision
                    || instance.state == "current" && revision >= self.revision;
                answers.add(instance, environment, keys.as_ref(), has_answered);
            }
        }

        for environment in hidden {
            status.note(&format!("warning: you may not list the instances of {environment}"));
            self.reach.remove(&environment);
        }

        // If all readers are sick, the change is likely their fix.
        if answers.reached.is_empty() && answers.rejected.is_empty() && answers.held_back.is_empty() {
            answers.pending.append(&mut answers.sick);
        }
        Ok(answers)
    }
}

pub(super) fn unknown(failure: Failure) -> Failure {
    failure.during("the change was made, but its readers are not known")
}
