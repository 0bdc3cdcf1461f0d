//! Judges the audit chain: every change that reaches a protected environment must be an emergency change, or the one
//! application of a request that is approved, in its window, not stale and not frozen.
//!
//! The content and window of a request come from the client that proposed it. Approvals are counted from their own
//! entries. What the entry of an apply says about approvers and environments is not used.

use super::record::{ChainRecord, RecordedChange};
use super::{
    REVIEW_ADMINS, REVIEW_KEY_CREATOR, ReviewCase, ReviewEdit, ReviewIntent, ReviewRoute, ReviewRules, chain,
    inherits,
};
use std::collections::{BTreeMap, BTreeSet};

/// The state of the project according to its audit entries.
#[derive(Debug)]
pub struct ReviewModel {
    /// The earliest time that any clock of the cluster can show.
    earliest: i64,
    /// The time of the last entry.
    at: i64,
    intents: BTreeMap<String, ReviewIntent>,
    /// By environment: the revision of the last change, and the policy since then.
    policies: BTreeMap<String, (u64, Option<ReviewRules>)>,
    /// By key and environment: the digest from each revision on.
    layers: BTreeMap<String, BTreeMap<String, LayerDigests>>,
    requests: BTreeMap<u64, ModelRequest>,
    cases: BTreeMap<ReviewCase, u64>,
}

type LayerDigests = BTreeMap<u64, Option<String>>;

#[derive(Debug)]
struct ModelRequest {
    intent: ReviewIntent,
    author: String,
    revision: u64,
    approvers: BTreeSet<String>,
    /// The revision that applied it.
    applied: Option<u64>,
    is_closed: bool,
    /// The revision that has recorded it as stale.
    overtaken: Option<u64>,
    /// The first emergency change to its keys since it was proposed.
    stopped: Option<u64>,
    /// The scheduled requests that must be applied first.
    follows: BTreeSet<u64>,
}

/// The bounds, both inclusive, of the leader's time for a command. An entry records that time, unless the entry before
/// it is later: then it repeats the time of that one.
#[derive(Clone, Copy)]
struct LeaderTime {
    first: i64,
    last: i64,
}

impl ReviewModel {
    /// `earliest` is the earliest time that a clock of the cluster can show, in milliseconds after 1970.
    pub fn new(earliest: i64) -> Self {
        Self {
            earliest,
            at: i64::MIN,
            intents: BTreeMap::new(),
            policies: BTreeMap::new(),
            layers: BTreeMap::new(),
            requests: BTreeMap::new(),
            cases: BTreeMap::new(),
        }
    }

    /// Notes a change before it is sent. `label` is its message, and the reason of an emergency change.
    pub fn intend(&mut self, label: &str, intent: ReviewIntent) {
        self.intents.insert(label.to_owned(), intent);
    }

    pub fn count(&mut self, case: ReviewCase) {
        *self.cases.entry(case).or_default() += 1;
    }

    /// How often each case occurred.
    pub fn cases(&self) -> BTreeMap<&'static str, u64> {
        ReviewCase::ALL.iter().map(|case| (case.name(), self.cases.get(case).copied().unwrap_or(0))).collect()
    }

    /// The revision that applied a request.
    pub fn applied(&self, number: u64) -> Option<u64> {
        self.requests.get(&number)?.applied
    }

    /// Judges the next record of the audit chain. Needs all records, also those of other projects.
    pub fn judge(&mut self, record: &str) -> Result<(), String> {
        let mut record: ChainRecord =
            serde_json::from_str(record).map_err(|error| format!("malformed audit entry: {error}"))?;
        let first = if record.at > self.at { record.at } else { self.earliest };
        let time = LeaderTime { first, last: record.at };
        self.at = record.at;
        record.changes.retain(RecordedChange::is_in_project);
        let edits: BTreeSet<_> = record.changes.iter().filter_map(RecordedChange::edit).collect();
        let find = |action: &str| record.changes.iter().find(|change| change.action == action);
        let verdict = match (find("change.apply"), find("change.emergency")) {
            (Some(apply), _) => self.judge_apply(apply.number(), &edits, &record.actor, time),
            (None, Some(emergency)) => self.judge_emergency(&emergency.reason, &edits, &record.actor, time),
            (None, None) => self.judge_plain(&edits, &record, time),
        };
        if find("change.emergency").is_some() {
            let is_hit = |request: &&mut ModelRequest| {
                request.intent.edits.iter().any(|own| edits.iter().any(|edit| overlap(own, edit)))
            };
            for request in self.requests.values_mut().filter(is_hit) {
                request.stopped.get_or_insert(record.revision);
            }
        }
        let followed = record.changes.iter().try_for_each(|change| self.follow(change, &record));
        verdict
            .and(followed)
            .map_err(|why| format!("revision {} by {}: {why}", record.revision, record.actor))
    }

    /// Compares the digests of an environment's effective documents, by key, with the model at a revision.
    pub fn check_read(
        &mut self,
        environment: &str,
        revision: u64,
        read: &BTreeMap<String, String>,
    ) -> Result<(), String> {
        self.count(ReviewCase::Read);
        let effective = |layers: &BTreeMap<String, LayerDigests>| {
            chain(environment).find_map(|name| layers.get(name)?.range(..=revision).next_back()?.1.clone())
        };
        let expected: BTreeMap<_, _> =
            self.layers.iter().filter_map(|(key, layers)| Some((key.clone(), effective(layers)?))).collect();
        if expected == *read {
            return Ok(());
        }
        Err(format!(
            "{environment} has {read:?} at revision {revision}, but the audit chain gives {expected:?}"
        ))
    }

    /// The scheduled requests that a leader with the time `now` has to apply.
    pub fn overdue(&self, now: i64) -> Vec<u64> {
        let is_overdue = |request: &ModelRequest| {
            matches!(request.intent.route, ReviewRoute::Propose { not_before: Some(_), .. })
                && self.check_applicable(request, LeaderTime { first: now, last: now }).is_ok()
        };
        self.requests.iter().filter(|(_, request)| is_overdue(request)).map(|(number, _)| *number).collect()
    }

    fn judge_plain(
        &mut self,
        edits: &BTreeSet<ReviewEdit>,
        record: &ChainRecord,
        time: LeaderTime,
    ) -> Result<(), String> {
        if edits.is_empty() {
            return Ok(());
        }
        let intent = record.changes.iter().find_map(|change| self.intents.get(&change.message));
        let is_import = intent.is_some_and(|intent| intent.is_import);
        self.count(if is_import { ReviewCase::PlainImport } else { ReviewCase::Plain });
        let what = if is_import { "an import" } else { "a change" };
        self.check_policies(edits, 0, time)
            .map_err(|why| format!("{what} without a request {why}: {edits:?}"))
    }

    fn judge_emergency(
        &mut self,
        reason: &str,
        edits: &BTreeSet<ReviewEdit>,
        actor: &str,
        time: LeaderTime,
    ) -> Result<(), String> {
        let intent = self.intents.get(reason).filter(|intent| intent.route == ReviewRoute::Emergency);
        if intent.is_none_or(|intent| !edits.is_subset(&intent.edits)) {
            return Err(format!("no client asked for this emergency change: {edits:?}"));
        }
        if !user_behind(actor).is_some_and(|user| REVIEW_ADMINS.contains(&user)) {
            return Err("an emergency change without the permission".to_owned());
        }
        if self.check_policies(edits, usize::MAX, time).is_err() {
            self.count(ReviewCase::EmergencyInFreeze);
        } else if self.check_policies(edits, 0, time).is_err() {
            self.count(ReviewCase::Emergency);
        }
        Ok(())
    }

    fn judge_apply(
        &mut self,
        number: u64,
        edits: &BTreeSet<ReviewEdit>,
        actor: &str,
        time: LeaderTime,
    ) -> Result<(), String> {
        let request = self.requests.get(&number).ok_or(format!("request {number} was never proposed"))?;
        self.check_applicable(request, time).map_err(|why| format!("the applied request {number} {why}"))?;
        let ReviewIntent { edits: proposed, is_import, .. } = &request.intent;
        // Another change may have done a part of its work.
        if !edits.is_subset(proposed) || proposed.difference(edits).any(|edit| !self.holds(edit)) {
            return Err(format!("request {number} proposed {proposed:?}, but changed {edits:?}"));
        }
        let is_below = |edit: &ReviewEdit| matches!(edit, ReviewEdit::Layer { environment, .. } if self.policy(environment).is_none());
        let cases = [
            (ReviewCase::Applied, true),
            (ReviewCase::AppliedToBase, edits.iter().all(is_below)),
            (ReviewCase::AppliedImport, *is_import),
            (ReviewCase::AppliedPolicy, edits.iter().any(|edit| matches!(edit, ReviewEdit::Policy { .. }))),
            (ReviewCase::AppliedOnSchedule, actor == "system"),
        ];
        let needed_approval = self.check_policies(edits, 0, time).is_err();
        for (case, _) in cases.into_iter().filter(|(_, is_met)| *is_met && needed_approval) {
            self.count(case);
        }
        Ok(())
    }

    /// Fails if the request certainly must not be applied at this time.
    fn check_applicable(&self, request: &ModelRequest, time: LeaderTime) -> Result<(), String> {
        if let Some(revision) = request.applied {
            return Err(format!("was already applied at revision {revision}"));
        }
        if request.is_closed {
            return Err("had ended".to_owned());
        }
        if let Some(step) = request.follows.iter().find(|step| self.applied(**step).is_none()) {
            return Err(format!("comes before its earlier step {step}"));
        }
        if let Some(revision) = self.stale_since(request) {
            return Err(format!("of revision {} is stale since revision {revision}", request.revision));
        }
        if let ReviewRoute::Propose { not_before, not_after } = request.intent.route
            && (not_before.is_some_and(|start| time.last < start)
                || not_after.is_some_and(|end| end <= time.first))
        {
            return Err("is outside its window".to_owned());
        }
        let ModelRequest { author, approvers, .. } = request;
        let counts = |user: &&str| REVIEW_ADMINS.contains(user) && Some(*user) != user_behind(author);
        let approvals =
            approvers.iter().filter_map(|actor| actor.strip_prefix("user:")).filter(counts).count();
        self.check_policies(&request.intent.edits, approvals, time)
            .map_err(|why| format!("of {author}, approved by {approvers:?}, {why}"))
    }

    /// Fails if a policy that the edits reach demands more approvals, or is certainly frozen.
    fn check_policies(
        &self,
        edits: &BTreeSet<ReviewEdit>,
        approvals: usize,
        time: LeaderTime,
    ) -> Result<(), String> {
        for (name, (_, policy)) in &self.policies {
            let Some(policy) = policy else { continue };
            let reaches = |edit: &ReviewEdit| match edit {
                ReviewEdit::Layer { environment, .. } => inherits(name, environment),
                ReviewEdit::Policy { environment, rules } => {
                    environment == name
                        && rules.as_ref().is_none_or(|new| policy.is_loosened_by(new, time.last))
                }
            };
            if !edits.iter().any(reaches) {
                continue;
            }
            if policy.is_frozen(time.first, time.last) {
                return Err(format!("reaches {name} during a freeze"));
            }
            if approvals < policy.approvals {
                return Err(format!("reaches {name} with {approvals} of {} approvals", policy.approvals));
            }
        }
        Ok(())
    }

    fn policy(&self, environment: &str) -> Option<&ReviewRules> {
        self.policies.get(environment)?.1.as_ref()
    }

    /// A later revision that has stopped the request, has changed the policy of an edit, or has left one of its layers with
    /// another document than the request has found there or wants there.
    fn stale_since(&self, request: &ModelRequest) -> Option<u64> {
        let moved = |edit: &ReviewEdit| match edit {
            ReviewEdit::Policy { environment, .. } => {
                Some(self.policies.get(environment)?.0).filter(|revision| self.is_foreign(request, *revision))
            }
            ReviewEdit::Layer { environment, key, digest: wanted } => {
                let mut versions = self.layers.get(key)?.get(environment)?.iter().rev();
                let (revision, present) =
                    versions.next().filter(|(revision, _)| self.is_foreign(request, **revision))?;
                let found = versions
                    .find(|(revision, _)| !self.is_foreign(request, **revision))
                    .and_then(|(_, digest)| digest.as_ref());
                (present != wanted && present.as_ref() != found).then_some(*revision)
            }
        };
        request.overtaken.or(request.stopped).or_else(|| request.intent.edits.iter().filter_map(moved).max())
    }

    /// Whether the revision is later than the request, and is not that of an earlier step.
    fn is_foreign(&self, request: &ModelRequest, revision: u64) -> bool {
        revision > request.revision
            && request.follows.iter().all(|step| self.applied(*step) != Some(revision))
    }

    /// A foreign revision that has changed a layer of the key in the same line of inheritance.
    fn near_change(&self, request: &ModelRequest, edit: &ReviewEdit) -> Option<u64> {
        let ReviewEdit::Layer { environment, key, .. } = edit else { return None };
        let near = self.layers.get(key)?.iter().filter(|(other, _)| is_near(other, environment));
        near.flat_map(|(_, digests)| digests.keys().copied())
            .find(|revision| self.is_foreign(request, *revision))
    }

    /// Whether the layer is as the edit would leave it.
    fn holds(&self, edit: &ReviewEdit) -> bool {
        let ReviewEdit::Layer { environment, key, digest } = edit else { return false };
        let versions = self.layers.get(key).and_then(|layers| layers.get(environment));
        versions.and_then(|versions| versions.values().next_back()?.as_ref()) == digest.as_ref()
    }

    /// The scheduled requests on the layers of a new one that can still happen, and those that they follow.
    fn earlier_steps(&self, intent: &ReviewIntent) -> Result<BTreeSet<u64>, String> {
        let mut steps = BTreeSet::new();
        let ReviewRoute::Propose { not_before: Some(start), .. } = intent.route else { return Ok(steps) };
        let is_lost = |request: &ModelRequest| {
            request.applied.is_none() && (request.is_closed || request.overtaken.is_some())
        };
        for (number, other) in self.requests.iter().filter(|(_, other)| other.applied.is_none()) {
            if let ReviewRoute::Propose { not_before: Some(time), .. } = other.intent.route
                && intent.edits.iter().any(|own| other.intent.edits.iter().any(|edit| overlap(own, edit)))
                && !other.follows.iter().chain([number]).any(|step| is_lost(&self.requests[step]))
            {
                if time > start {
                    return Err(format!(
                        "a request is scheduled before request {number}, which it would make stale"
                    ));
                }
                steps.extend(other.follows.iter().chain([number]));
            }
        }
        Ok(steps)
    }

    /// Updates the state. An action that the model does not know is a violation, because it may change documents.
    fn follow(&mut self, change: &RecordedChange, record: &ChainRecord) -> Result<(), String> {
        let revision = record.revision;
        let number = change.number();
        match (change.edit(), change.action.as_str(), self.requests.get_mut(&number)) {
            (Some(ReviewEdit::Layer { environment, key, digest }), ..) => {
                self.layers.entry(key).or_default().entry(environment).or_default().insert(revision, digest);
            }
            (Some(ReviewEdit::Policy { environment, rules }), ..) => {
                self.policies.insert(environment, (revision, rules));
            }
            (None, "change.propose", None) => {
                let intent = self.intents.get(&change.message).cloned();
                let intent = intent.ok_or(format!("no client proposed request {number}"))?;
                let request = ModelRequest {
                    follows: self.earlier_steps(&intent)?,
                    intent,
                    author: record.actor.clone(),
                    revision,
                    approvers: BTreeSet::new(),
                    applied: None,
                    is_closed: false,
                    overtaken: None,
                    stopped: None,
                };
                self.requests.insert(number, request);
            }
            (None, "change.approve", Some(request)) => drop(request.approvers.insert(record.actor.clone())),
            (None, "change.overtake", Some(request)) => {
                request.overtaken = Some(revision);
                let request = &self.requests[&number];
                let is_changed = |edit| self.near_change(request, edit).is_some();
                // The same record may have the change that overtakes it, or an emergency change that writes nothing.
                let has_cause = record
                    .changes
                    .iter()
                    .any(|other| other.edit().is_some() || other.action == "change.emergency");
                if !has_cause && !request.intent.edits.iter().any(is_changed) && request.follows.is_empty() {
                    return Err(format!("request {number} is stale without a cause"));
                }
            }
            (None, "change.apply", Some(request)) => request.applied = Some(revision),
            (None, "change.reject" | "change.withdraw" | "change.expire", Some(request)) => {
                request.is_closed = true;
            }
            (
                None,
                "change.comment" | "change.emergency" | "change.rebase" | "alert.open" | "alert.resolve"
                | "api_key.create" | "layers.hold" | "layers.release" | "config.prune",
                _,
            ) => {}
            // The project is still being prepared.
            (None, ..) if self.policies.is_empty() => {}
            (None, action, _) => return Err(format!("{action} is not expected in a protected project")),
        }
        Ok(())
    }
}

fn is_near(environment: &str, other: &str) -> bool {
    inherits(environment, other) || inherits(other, environment)
}

fn overlap(one: &ReviewEdit, other: &ReviewEdit) -> bool {
    let ReviewEdit::Layer { environment: own, key: own_key, .. } = one else { return false };
    matches!(other, ReviewEdit::Layer { environment, key, .. } if key == own_key && is_near(own, environment))
}

fn user_behind(actor: &str) -> Option<&str> {
    if actor.starts_with("api-key:") { Some(REVIEW_KEY_CREATOR) } else { actor.strip_prefix("user:") }
}
