//! The promises of rollouts, checked against the model: who saw a candidate, which answers each stage had, and how each
//! change ended. From the product, the checks take only the waves that the leaders proposed.

use super::board::{FleetLog, RolloutBoard, Sight, SightSource};
use super::cases::{CaseCounts, RolloutCase};
use super::cohort::{ModelCohort, tag_of};
use super::model::{RequestHistory, RolloutModel, keys};
use super::scene::{BASE, Flaw, LayerEdits, LayerSlot, PROD, ReaderKind, ServedConfigs, SimReader};
use domain::{AuditEntry, CohortTag};
use std::collections::BTreeMap;

/// On a healthy cluster, the time from a step to the watches that it concerns, in virtual milliseconds. It is shorter
/// than the heartbeat, which wakes every watch.
pub(super) const PROMPT_MS: u64 = 200;

/// Returns the violations. The board must have observed all `entries`.
pub fn check_rollouts(board: &RolloutBoard, entries: &[AuditEntry]) -> Vec<String> {
    let log = board.log.borrow();
    let mut model = RolloutModel::new(&log, &board.cases);
    let entries = &entries[..entries.len().min(log.commits.len())];
    let mut violations: Vec<String> = entries.iter().flat_map(|entry| model.replay(&entry.record)).collect();
    let credential = board.secrets.get().map_or("", |secrets| &secrets.credential);
    let tags = log.instances.iter().map(|reader| (reader.name.clone(), tag_of(reader, credential))).collect();
    let judge = RolloutJudge { tags, log: &log, cases: &board.cases, model: &model };
    let sights = log.sights.iter().filter(|sight| sight.revision <= entries.len() as u64);
    violations.extend(sights.filter_map(|sight| judge.check_sight(sight).err()));
    for (number, request) in &model.requests {
        let stages =
            (0..request.stages.len()).try_for_each(|index| judge.check_stage(*number, request, index));
        let verdict = stages.and_then(|()| judge.check_end(*number, request));
        violations.extend(verdict.err().map(|why| format!("request {number}: {why}")));
    }
    violations
}

struct RolloutJudge<'a> {
    /// By the name of the instance.
    tags: BTreeMap<String, CohortTag>,
    log: &'a FleetLog,
    cases: &'a CaseCounts,
    model: &'a RolloutModel<'a>,
}

impl RolloutJudge<'_> {
    /// Whether the reader reads a key of the request.
    fn is_affected(&self, number: u64, reader: &SimReader) -> bool {
        self.model.requests[&number].intent.edits.keys().any(|slot| slot.reaches(reader))
    }

    /// Whether the reader is in the cohort of a request at a revision.
    fn is_in_cohort(&self, number: u64, revision: u64, reader: &SimReader) -> bool {
        let has =
            |cohort: &ModelCohort| cohort.is_open || cohort.members.contains_key(&self.tags[&reader.name]);
        reader.kind == ReaderKind::Instance
            && self.is_affected(number, reader)
            && self.model.at(revision).rolling.get(&number).is_some_and(has)
    }

    /// What the reader must get at a revision.
    fn due(&self, reader: &SimReader, source: SightSource, revision: u64) -> ServedConfigs {
        self.due_with_cohorts(reader, source, revision, revision)
    }

    /// The stable configs of `revision`, with the candidates that the reader has at `cohorts_at`.
    fn due_with_cohorts(
        &self,
        reader: &SimReader,
        source: SightSource,
        revision: u64,
        cohorts_at: u64,
    ) -> ServedConfigs {
        let epoch = self.model.at(revision);
        let stable = LayerEdits::new();
        let mut due = ServedConfigs::default();
        let is_read = |key: &&str| match source {
            SightSource::Get(only) => only == *key,
            SightSource::Watch | SightSource::WatchEvent { .. } | SightSource::List => {
                key.starts_with(reader.prefix)
            }
        };
        for key in keys().filter(is_read) {
            let candidate = self.model.at(cohorts_at).rolling.keys().find_map(|number| {
                let edits = &self.model.requests[number].intent.edits;
                let is_served = edits.keys().any(|slot| slot.key == key)
                    && self.is_in_cohort(*number, cohorts_at, reader);
                is_served.then_some((*number, edits))
            });
            let number = candidate.map(|(number, _)| number);
            let edits = candidate.map_or(&stable, |(_, edits)| edits);
            due.requests.extend(number);
            let document = epoch.document(LayerSlot::new(reader.environment, key), edits);
            due.documents.extend(document.map(|document| (key.to_owned(), (document.clone(), number))));
        }
        due
    }

    /// The revision whose cohorts a sight must show. A watch compares the candidates of its snapshot with those in its
    /// node's newest state. If they are the same, it sends the stable changes up to there, and so never sends a candidate
    /// that came and went in between. Reads and snapshots show the cohorts of their own revision.
    fn cohorts_at(&self, sight: &Sight) -> u64 {
        let Sight { reader, source, revision, served, .. } = sight;
        let SightSource::WatchEvent { applied } = *source else { return *revision };
        let needs_no_snapshot = |newest: &u64| self.due(reader, *source, *newest).requests == served.requests;
        (*revision..=applied).find(needs_no_snapshot).unwrap_or(*revision)
    }

    fn check_sight(&self, sight: &Sight) -> Result<(), String> {
        let Sight { reader, source, revision, served, .. } = sight;
        let due = self.due_with_cohorts(reader, *source, *revision, self.cohorts_at(sight));
        let epoch = self.model.at(*revision);
        if *served != due {
            let marks = served.documents.values().filter_map(|(_, number)| number.as_ref());
            let what = match served.requests.iter().chain(marks).find(|number| !due.requests.contains(number))
            {
                Some(number) if epoch.rolling.contains_key(number) => {
                    format!("sees the candidate of request {number} outside its cohort")
                }
                Some(number) => format!("is not back on stable after the end of request {number}"),
                None => "has other configs than the model".to_owned(),
            };
            let SimReader { name, kind, .. } = &**reader;
            return Err(format!(
                "revision {revision}: {name} {what}: {kind:?}, {source:?}: {served:?}, not {due:?}"
            ));
        }
        if !served.requests.is_empty() {
            let deletes = |number| self.model.requests[number].intent.edits.values().any(Option::is_none);
            let is_deletion = served.requests.iter().any(deletes);
            self.cases.count(if is_deletion { RolloutCase::SawDeletion } else { RolloutCase::SawCandidate });
        } else if epoch
            .rolling
            .iter()
            .any(|(number, cohort)| !cohort.members.is_empty() && self.is_affected(*number, reader))
        {
            let is_instance = reader.kind == ReaderKind::Instance;
            self.cases.count(if is_instance {
                RolloutCase::SawStableOutside
            } else {
                RolloutCase::SawStableAsPlain
            });
        }
        let newest = self.log.commits.partition_point(|at_ms| at_ms + PROMPT_MS < sight.at_ms) as u64;
        if newest > *revision && self.due(reader, *source, newest).requests != served.requests {
            self.cases.count(RolloutCase::SawOldRevision);
        }
        Ok(())
    }

    /// A wave admits only instances that its stage selects, up to the share of each environment.
    fn check_wave(&self, number: u64, index: usize, placed: u64) -> Result<(), String> {
        let request = &self.model.requests[&number];
        let stage = request.intent.stages[index];
        let ordinal = index + 1;
        let is_member = |reader: &SimReader| self.is_in_cohort(number, placed, reader);
        let is_new = |reader: &SimReader| is_member(reader) && !self.is_in_cohort(number, placed - 1, reader);
        let mut shares = 0;
        for environment in [BASE, PROD] {
            let group = self
                .log
                .instances
                .iter()
                .filter(|reader| reader.environment == environment && self.is_affected(number, reader));
            let selected = group.clone().filter(|reader| stage.selects(reader));
            let share = (selected.clone().count() * stage.percent).div_ceil(100);
            let size = selected.filter(|reader| is_member(reader)).count();
            if let Some(reader) =
                group.clone().find(|reader| is_new(reader) && (size > share || !stage.selects(reader)))
            {
                return Err(format!(
                    "stage {ordinal} admits {} to {size} members of a share of {share}",
                    reader.name
                ));
            }
            shares += share;
        }
        let expected = self.model.at(placed).rolling[&number].expected;
        if request.intent.is_calm && expected != shares {
            return Err(format!("stage {ordinal} expects {expected}, but its share is {shares}"));
        }
        self.check_delivery(number, request, placed)
    }

    /// A stage passes only when its healthy members run the candidate, and half of them have done so for the bake time.
    /// On a healthy cluster, its whole share has.
    fn check_stage(&self, number: u64, request: &RequestHistory<'_>, index: usize) -> Result<(), String> {
        let intent = request.intent;
        let ordinal = index + 1;
        for placed in &request.stages[index] {
            self.check_wave(number, index, *placed)?;
        }
        let applied = request.end.filter(|end| end.is_applied).map(|end| end.revision);
        let Some(passed) = request.stages.get(ordinal).map(|next| next[0]).or(applied) else { return Ok(()) };
        let stage = intent.stages[index];
        let passed_ms = self.time_of(passed);
        let cohort: Vec<_> = self
            .log
            .instances
            .iter()
            .filter(|reader| self.is_in_cohort(number, passed - 1, reader))
            .collect();
        let has_run = |reader: &SimReader, seconds: u64| {
            let applied_ms = self.log.applied.get(&(number, reader.name.clone()));
            applied_ms.is_some_and(|at_ms| at_ms + seconds * 1000 <= passed_ms)
        };
        let has_left =
            |reader: &SimReader| self.log.goodbyes.get(&reader.name).is_some_and(|at_ms| *at_ms <= passed_ms);
        let named = &self.model.at(passed - 1).rolling[&number];
        let mut awaited = cohort
            .iter()
            .filter(|reader| named.members.get(&self.tags[&reader.name]) == Some(&true) && !has_left(reader));
        let baked = cohort.iter().filter(|reader| has_run(reader, stage.bake_seconds)).count();
        let expected = named.expected;
        let needed = if intent.is_calm { expected } else { awaited.clone().count().div_ceil(2) };
        if baked < needed.max(1) || !awaited.all(|reader| has_run(reader, 0)) {
            return Err(format!(
                "stage {ordinal} passes on silence at revision {passed}: {baked} of {expected} instances had run the \
                 candidate for {} s",
                stage.bake_seconds
            ));
        }
        match intent.flaw {
            Some(flaw) => {
                Err(format!("a bad change ({flaw:?}) leaves its first cohort at revision {passed}"))
            }
            None => Ok(()),
        }
    }

    /// The cluster stops a bad change only for its flaw, and applies a good one if nothing fails.
    fn check_end(&self, number: u64, request: &RequestHistory<'_>) -> Result<(), String> {
        let Some(end) = request.end else { return Ok(()) };
        self.check_delivery(number, request, end.revision)?;
        if end.is_applied {
            return Ok(());
        }
        let mut exposed = 0;
        for reader in &self.log.instances {
            let mut sights =
                self.watched(reader).skip_while(|sight| !sight.served.requests.contains(&number)).peekable();
            exposed += usize::from(sights.peek().is_some());
            if sights.any(|sight| sight.revision >= end.revision) {
                self.cases.count(RolloutCase::BackOnStable);
            }
        }
        match request.intent.flaw {
            None if request.intent.is_calm => {
                return Err("a good change is aborted on a healthy cluster".to_owned());
            }
            Some(flaw) if end.is_automatic && exposed > 0 => self.cases.count(match flaw {
                Flaw::Rejected => RolloutCase::StoppedRejected,
                Flaw::RejectedLater => RolloutCase::StoppedRejectedLater,
                Flaw::Crashing => RolloutCase::StoppedCrashing,
                Flaw::Erring => RolloutCase::StoppedErring,
                Flaw::Hanging => RolloutCase::StoppedHanging,
                Flaw::Mute => RolloutCase::StoppedMute,
            }),
            _ => {}
        }
        Ok(())
    }

    /// On a healthy cluster, a step promptly reaches every watch whose candidates it changes.
    fn check_delivery(&self, number: u64, request: &RequestHistory<'_>, step: u64) -> Result<(), String> {
        for reader in self.log.instances.iter().filter(|_| request.intent.is_calm) {
            let has_candidate =
                |revision| self.due(reader, SightSource::Watch, revision).requests.contains(&number);
            let arrival_ms =
                self.watched(reader).find(|sight| sight.revision >= step).map(|sight| sight.at_ms);
            if has_candidate(step - 1) != has_candidate(step)
                && arrival_ms.is_none_or(|at_ms| at_ms > self.time_of(step) + PROMPT_MS)
            {
                return Err(format!(
                    "the step of revision {step} does not reach {} in {PROMPT_MS} ms",
                    reader.name
                ));
            }
        }
        Ok(())
    }

    fn watched<'a>(&'a self, reader: &'a SimReader) -> impl Iterator<Item = &'a Sight> {
        self.log.sights.iter().filter(move |sight| {
            matches!(sight.source, SightSource::Watch | SightSource::WatchEvent { .. })
                && *sight.reader == *reader
        })
    }

    fn time_of(&self, revision: u64) -> u64 {
        self.log.commits[usize::try_from(revision - 1).expect("a run has few revisions")]
    }
}
