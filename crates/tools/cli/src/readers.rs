//! `--wait` for a change without a rollout: waits until the instances that read it have answered.

use crate::output::{INSTANCES_SHOWN_MAX, LiveStatus, counted, inert, named, note, span, tally};
use guardian_client::api::{
    ChangeRequestBody, Code, EnvironmentBody, HealthStateBody, InstanceBody, InstanceListBody, PolicyBody,
    REPORT_WITHIN_MS_MAX, RejectedKeyBody, TransactionAnswer,
};
use guardian_client::{ApiResponse, Call, Error, Method, PAGE_SIZE_MAX, ProjectClient};
use guardian_toolkit::advice::is_outage;
use guardian_toolkit::context::Target;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::pauses::doubling;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Longer than the 45 seconds after which a silent instance is lost.
const TIMEOUT_DEFAULT: Duration = Duration::from_mins(1);
/// Minimum and maximum pause between two reads of the instances.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// A shorter wait shows no progress.
const SHOWN_AFTER: Duration = Duration::from_secs(2);
/// How long a node that has just started may take to learn the instances of its peers.
const INCOMPLETE_MAX: Duration = Duration::from_secs(3);
/// How long the end of a rollout waits to hear which readers need a restart.
const AFTER_ROLLOUT_MAX: Duration = Duration::from_secs(2);
/// An older crash is not blamed on a change. A repeated command waits for a revision from long ago.
const RECENT_CRASH_MS: u64 = 10_000;
/// More readers may delay their reports, and their list is expensive. While a sample shows that the wait goes on, the
/// whole list is read only at [`WHOLE_LIST_INTERVAL`].
const FEW_READERS_MAX: usize = 200;
const SAMPLE_SIZE: usize = 20;
/// Shorter than [`RECENT_CRASH_MS`], so that no crash is missed.
const WHOLE_LIST_INTERVAL: Duration = Duration::from_secs(5);

/// The changed keys of an environment; `None` if they are not known.
type WrittenKeys = Option<BTreeSet<String>>;

/// The configs that a change has written.
#[derive(Debug, Default)]
pub struct ChangedConfigs {
    revision: u64,
    /// The keys by the environment of their layers. Those of the environment `None` are in all environments.
    keys: BTreeMap<Option<String>, WrittenKeys>,
}

impl ChangedConfigs {
    pub fn one(revision: u64, environment: &str, key: &str) -> Self {
        let mut changed = Self { revision, keys: BTreeMap::new() };
        changed.add(environment, key);
        changed
    }

    /// A change to any configs of the project.
    pub fn any(revision: u64) -> Self {
        Self { revision, keys: [(None, None)].into() }
    }

    pub fn of_transaction(answer: &TransactionAnswer) -> Self {
        let mut changed = Self::default();
        changed.add_transaction(answer);
        changed
    }

    /// The configs of an applied request; `None` if it has changed something else.
    pub fn of_request(request: &ChangeRequestBody) -> Option<Self> {
        let mut changed = Self { revision: request.applied_revision?, keys: BTreeMap::new() };
        for target in request.targets.iter().filter(|target| target.kind == "config") {
            changed.add(target.environment.as_ref()?, &target.name);
        }
        if !changed.keys.is_empty() && request.target_count > request.targets.len() as u64 {
            changed.keys =
                request.impact.environments.iter().map(|name| (Some(name.clone()), None)).collect();
        }
        (!changed.keys.is_empty()).then_some(changed)
    }

    pub fn add_transaction(&mut self, answer: &TransactionAnswer) {
        self.revision = self.revision.max(answer.revision);
        for result in answer.results.iter().filter(|result| result.unchanged != Some(true)) {
            self.add(&result.environment, &result.key);
        }
    }

    fn add(&mut self, environment: &str, key: &str) {
        let keys = self.keys.entry(Some(environment.to_owned())).or_insert_with(|| Some(BTreeSet::new()));
        if let Some(keys) = keys {
            keys.insert(key.to_owned());
        }
    }

    /// The keys by the environments that have or inherit them.
    async fn reach(&self, project: &ProjectClient) -> Result<BTreeMap<String, WrittenKeys>> {
        let list = project.call(Method::GET, &["environments"]).query("page_size", PAGE_SIZE_MAX);
        let environments = match list.pages::<EnvironmentBody>().all().await {
            Err(error) if error.code() == Some(Code::Forbidden) && !self.keys.contains_key(&None) => {
                Vec::new()
            }
            listed => listed?,
        };
        let mut bases: BTreeMap<&String, Option<&String>> =
            self.keys.keys().flatten().map(|name| (name, None)).collect();
        bases.extend(environments.iter().map(|environment| (&environment.name, environment.base.as_ref())));
        let mut reach = BTreeMap::new();
        for &name in bases.keys() {
            let below = std::iter::successors(Some(name), |name| bases.get(name).copied().flatten());
            let layers = below.take(bases.len() + 1).map(|name| Some(name.clone())).chain([None]);
            let found: Vec<&WrittenKeys> = layers.filter_map(|layer| self.keys.get(&layer)).collect();
            if !found.is_empty() {
                let known: Option<Vec<_>> = found.into_iter().cloned().collect();
                reach.insert(name.clone(), known.map(|sets| sets.into_iter().flatten().collect()));
            }
        }
        Ok(reach)
    }

    /// Waits for the readers. Fails unless each has applied the change, or only needs a restart for it.
    pub async fn await_readers(
        &self,
        target: &Target,
        project: &ProjectClient,
        timeout: Option<Duration>,
    ) -> Result<ReachedReaders> {
        let reach = self.reach(project).await.map_err(unknown)?;
        let wait = ReaderWait { project, revision: self.revision, reach, live: BTreeSet::new() };
        wait.run(LiveStatus::new(!target.is_verbose()), timeout.unwrap_or(TIMEOUT_DEFAULT)).await
    }

    /// An environment with live readers of the change, if no policy concerns the change. It is only for a hint, so a
    /// sample of the instances is enough.
    pub async fn unprotected_environment(&self, project: &ProjectClient) -> Option<String> {
        let policies = project.call(Method::GET, &["policies"]).pages::<PolicyBody>().all().await.ok()?;
        let reach = self.reach(project).await.ok()?;
        if policies.iter().any(|policy| reach.contains_key(&policy.environment)) {
            return None;
        }

        for (environment, keys) in reach {
            let call = instances_call(project, &environment, keys.as_ref());
            let (list, _) = list_instances(call, SAMPLE_SIZE).await.ok()?;
            if list.items.iter().any(|instance| instance.state != "lost" && reads(instance, keys.as_ref())) {
                return Some(environment);
            }
        }
        None
    }

    /// After a rollout, names the readers that still lack the change. The rollout has decided the exit status.
    pub async fn note_missing_readers(&self, project: &ProjectClient) {
        let Ok(reach) = self.reach(project).await else { return };
        let mut wait = ReaderWait { project, revision: self.revision, reach, live: BTreeSet::new() };
        let deadline = Instant::now() + AFTER_ROLLOUT_MAX;

        let answers = loop {
            let Ok(answers) = wait.read(&mut LiveStatus::new(false)).await else { return };
            if !answers.may_report_restart || Instant::now() >= deadline {
                break answers;
            }
            tokio::time::sleep(2 * PAUSE_MIN).await;
        };
        for line in answers.rejected.iter().chain(&answers.held_back).take(INSTANCES_SHOWN_MAX) {
            note(&format!("warning: {line}"));
        }
        if let Some(line) = answers.reached.restart_text() {
            note(&line);
        }
    }
}

/// The revision of the state in a response.
pub fn revision_of(answer: &ApiResponse) -> Option<u64> {
    answer.header("guardian-revision")?.parse().ok()
}

/// Reads the pages of a list of instances until it has `limit` of them. Also returns the lowest revision of the pages.
pub async fn list_instances(call: Call, limit: usize) -> std::result::Result<(InstanceListBody, u64), Error> {
    let call = call.query("page_size", limit.clamp(1, PAGE_SIZE_MAX.into()));
    let first = call.clone().send().await?;
    let mut list = first.json::<InstanceListBody>()?;
    let mut revision = revision_of(&first);
    while !list.next_page_token.is_empty() && list.items.len() < limit {
        let answer = call.clone().query("page_token", &list.next_page_token).send().await?;
        let page: InstanceListBody = answer.json()?;
        list.items.extend(page.items);
        list.next_page_token = page.next_page_token;
        list.complete &= page.complete;
        revision = revision.min(revision_of(&answer));
    }
    Ok((list, revision.unwrap_or_default()))
}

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

    fn restart_text(&self) -> Option<String> {
        let names = named(self.needing_restart.iter().cloned())?;
        let caution = if self.needing_restart.len() > 1 { " Restart one of them first." } else { "" };
        Some(format!(
            "The change needs a restart of {}: {names}.{caution}",
            counted(&self.needing_restart.len(), "instance")
        ))
    }
}

fn unknown(failure: Failure) -> Failure {
    failure.during("the change was made, but its readers are not known")
}

/// What the readers have answered. The lists have a line for each instance.
#[derive(Debug, Default)]
struct ReaderAnswers {
    reached: ReachedReaders,
    /// With those that have crashed with the change.
    rejected: Vec<String>,
    held_back: Vec<String>,
    pending: Vec<String>,
    /// They were live during the wait.
    lost: Vec<String>,
    /// They were unhealthy before the change, and still are.
    sick: Vec<String>,
    is_incomplete: bool,
    /// Whether a pending reader has a client that says when it needs a restart.
    may_report_restart: bool,
}

#[derive(Debug)]
struct ReaderWait<'a> {
    project: &'a ProjectClient,
    revision: u64,
    reach: BTreeMap<String, WrittenKeys>,
    /// The environment, credential and id of each reader that was live during the wait.
    live: BTreeSet<[String; 3]>,
}

impl ReaderWait<'_> {
    async fn run(mut self, mut status: LiveStatus, timeout: Duration) -> Result<ReachedReaders> {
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

    async fn read(&mut self, status: &mut LiveStatus) -> std::result::Result<ReaderAnswers, Error> {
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

fn instances_call(project: &ProjectClient, environment: &str, keys: Option<&BTreeSet<String>>) -> Call {
    let only = keys.filter(|keys| keys.len() == 1).and_then(BTreeSet::first);
    project.environment(environment).call(Method::GET, &["instances"]).query_if("key", only)
}

fn reads(instance: &InstanceBody, keys: Option<&BTreeSet<String>>) -> bool {
    let Some(keys) = keys else { return true };
    let has_prefix = |prefix: &String| {
        keys.range::<String, _>(prefix..).next().is_some_and(|key| key.starts_with(prefix.as_str()))
    };
    instance.keys.is_empty() && instance.prefixes.is_empty()
        || instance.keys.iter().any(|key| keys.contains(key))
        || instance.prefixes.iter().any(has_prefix)
}

/// Names the key once, although the reason of an SDK begins with it.
pub fn key_and_reason(rejected: &RejectedKeyBody) -> String {
    let prefix = format!("{}: ", rejected.key);
    format!("{prefix}{}", rejected.reason.strip_prefix(prefix.as_str()).unwrap_or(&rejected.reason))
}

/// Whether the server lists the key only because the application refuses another one.
pub fn is_held_back(rejected: &RejectedKeyBody) -> bool {
    rejected.reason.starts_with("held back, ")
}

/// The reason is empty for a caller who may not read it.
pub fn crash_text(instance: &InstanceBody) -> Option<String> {
    let reason = instance.crash.as_ref()?;
    Some(if reason.is_empty() { "crashed".to_owned() } else { format!("crashed: {reason}") })
}

impl ReaderAnswers {
    fn add(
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
            Some(rejected) if has_answered && is_held_back(rejected) => {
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

    fn counts(&self) -> String {
        tally(&[
            (self.reached.applied, "applied"),
            (self.reached.needing_restart.len() as u64, "to restart"),
            (self.pending.len() as u64, "pending"),
            (self.rejected.len() as u64, "rejected"),
            (self.held_back.len() as u64, "held back"),
            (self.lost.len() as u64, "lost"),
        ])
    }

    fn verdict(self, timeout: Duration, readers: usize) -> Result<ReachedReaders> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rejected_key_is_named_once() {
        let text = |reason: &str| key_and_reason(&RejectedKeyBody::new("db", reason));
        assert_eq!(text("db: no host"), "db: no host");
        assert_eq!(text("db.pool: too small"), "db: db.pool: too small");
    }
}
