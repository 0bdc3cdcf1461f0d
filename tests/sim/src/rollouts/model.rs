//! The project of the rollouts at each revision, according to the audit chain and the intents of the clients. It shares
//! no code with the product. Each revision must keep the locks, the schemas and the contracts.

use super::board::FleetLog;
use super::cases::{CaseCounts, RolloutCase};
use super::cohort::ModelCohort;
use super::scene::{BASE, LayerEdits, LayerSlot, NARROW, PROD, PROJECT, RACED, ROLLED, RolloutIntent};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The project at one revision.
#[derive(Clone, Default)]
pub(super) struct ProjectEpoch {
    layers: BTreeMap<LayerSlot, Value>,
    /// The cohort of each rolling request.
    pub(super) rolling: BTreeMap<u64, ModelCohort>,
    /// The `maximum` of each schema.
    maxima: BTreeMap<&'static str, u64>,
    /// The keys with a contract in force.
    contracts: BTreeSet<&'static str>,
}

impl ProjectEpoch {
    /// The effective document, as it would be after these edits.
    pub(super) fn document<'a>(&'a self, slot: LayerSlot, edits: &'a LayerEdits) -> Option<&'a Value> {
        let layer = |slot| edits.get(&slot).map_or_else(|| self.layers.get(&slot), Option::as_ref);
        layer(slot).or_else(|| layer(LayerSlot { environment: BASE, ..slot }))
    }

    fn check_document(&self, slot: LayerSlot, edits: &LayerEdits) -> Result<(), String> {
        let Some(document) = self.document(slot, edits) else { return Ok(()) };
        let limit = document["limit"].as_u64().unwrap_or(u64::MAX);
        let key = slot.key;
        if self.maxima.get(key).is_some_and(|maximum| limit > *maximum) {
            return Err(format!("{document} breaks the schema of {key}"));
        }
        if slot.environment == PROD && self.contracts.contains(key) && limit > NARROW {
            return Err(format!("{document} breaks the contract of {key}"));
        }
        Ok(())
    }
}

/// What the audit chain says about a change request.
pub(super) struct RequestHistory<'a> {
    pub(super) intent: &'a RolloutIntent,
    /// For each stage, the revisions of its waves.
    pub(super) stages: Vec<Vec<u64>>,
    pub(super) end: Option<RequestEnd>,
    is_paused: bool,
    is_released: bool,
}

#[derive(Clone, Copy)]
pub(super) struct RequestEnd {
    pub(super) revision: u64,
    pub(super) is_applied: bool,
    pub(super) is_automatic: bool,
}

pub(super) struct RolloutModel<'a> {
    log: &'a FleetLog,
    cases: &'a CaseCounts,
    /// By the revision from which each holds.
    epochs: BTreeMap<u64, ProjectEpoch>,
    pub(super) requests: BTreeMap<u64, RequestHistory<'a>>,
}

/// An audit entry, with the changes to this project.
struct ProjectEntry<'a> {
    revision: u64,
    request_id: &'a str,
    is_by_system: bool,
    changes: Vec<&'a Value>,
}

impl ProjectEntry<'_> {
    fn find(&self, action: &str) -> Option<&Value> {
        self.changes.iter().copied().find(|change| change["action"] == action)
    }
}

impl<'a> RolloutModel<'a> {
    pub(super) fn new(log: &'a FleetLog, cases: &'a CaseCounts) -> Self {
        Self { log, cases, epochs: [(0, ProjectEpoch::default())].into(), requests: BTreeMap::new() }
    }

    pub(super) fn at(&self, revision: u64) -> &ProjectEpoch {
        self.epochs.range(..=revision).next_back().expect("an epoch begins at 0").1
    }

    /// Follows and judges the next record of the audit chain.
    pub(super) fn replay(&mut self, record: &str) -> Vec<String> {
        if !record.contains(PROJECT) {
            return Vec::new();
        }
        let record: Value = serde_json::from_str(record).expect("an audit record is JSON");
        let changes = record["changes"].as_array().into_iter().flatten();
        let entry = ProjectEntry {
            revision: record["revision"].as_u64().expect("an audit record has a revision"),
            request_id: record["request_id"].as_str().unwrap_or_default(),
            is_by_system: record["actor"] == "system",
            changes: changes.filter(|change| resource(change).next() == Some(PROJECT)).collect(),
        };
        let mut epoch = self.at(entry.revision).clone();
        let mut edits = LayerEdits::new();
        let mut verdicts = Vec::new();
        for change in &entry.changes {
            verdicts.push(self.follow_content(&entry, change, &mut epoch, &mut edits));
            verdicts.push(self.follow_request(&entry, change, &mut epoch));
        }
        verdicts.push(self.check_edits(&entry, &epoch, &edits));
        verdicts.push(self.check_documents(&epoch));
        self.epochs.insert(entry.revision, epoch);
        verdicts
            .into_iter()
            .filter_map(Result::err)
            .map(|why| format!("revision {}: {why}", entry.revision))
            .collect()
    }

    fn follow_content(
        &self,
        entry: &ProjectEntry<'_>,
        change: &Value,
        epoch: &mut ProjectEpoch,
        edits: &mut LayerEdits,
    ) -> Result<(), String> {
        let unknown = || format!("no client sent {change}");
        let key = || keys().find(|key| resource(change).any(|name| name == *key)).ok_or_else(unknown);
        let slot = || {
            let environment = if resource(change).nth(1) == Some(PROD) { PROD } else { BASE };
            key().map(|key| LayerSlot { environment, key })
        };
        let content =
            || change["digest"].as_str().and_then(|digest| self.log.contents.get(digest)).ok_or_else(unknown);
        match change["action"].as_str().unwrap_or_default() {
            "config.put" => {
                edits.insert(slot()?, Some(content()?.clone()));
                epoch.layers.insert(slot()?, content()?.clone());
            }
            "config.delete" => {
                edits.insert(slot()?, None);
                epoch.layers.remove(&slot()?);
            }
            "schema.register" => {
                epoch.maxima.insert(
                    key()?,
                    content()?["properties"]["limit"]["maximum"].as_u64().ok_or_else(unknown)?,
                );
            }
            action @ ("contract.register" | "contract.resume") => {
                epoch.contracts.insert(key()?);
                let is_new = action == "contract.register";
                self.cases.count(if is_new {
                    RolloutCase::ContractRegistered
                } else {
                    RolloutCase::ContractResumed
                });
            }
            "contract.delete" => drop(epoch.contracts.remove(key()?)),
            "contract.suspend" => {
                epoch.contracts.remove(key()?);
                let request =
                    entry.find("rollout.start").and_then(|start| self.requests.get(&number(start)?));
                if request.is_some_and(|request| request.intent.waives) {
                    self.cases.count(RolloutCase::SuspendedByWaiver);
                } else if entry.find("change.emergency").is_some() {
                    self.cases.count(RolloutCase::SuspendedByEmergency);
                } else {
                    return Err(format!("the contract of {} is suspended without a waiver", key()?));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn follow_request(
        &mut self,
        entry: &ProjectEntry<'_>,
        change: &Value,
        epoch: &mut ProjectEpoch,
    ) -> Result<(), String> {
        let (Some(number), Some(action)) = (number(change), change["action"].as_str()) else { return Ok(()) };
        if let Some(intent) = change["message"].as_str().and_then(|label| self.log.intents.get(label))
            && action == "change.propose"
        {
            let request = RequestHistory {
                intent,

                stages: Vec::new(),
                end: None,
                is_paused: false,
                is_released: false,
            };
            self.requests.insert(number, request);
        }
        let request = self.requests.get_mut(&number).ok_or_else(|| format!("no client proposed {change}"))?;
        let was_rolling = epoch.rolling.contains_key(&number);
        let end = |is_applied| RequestEnd {
            revision: entry.revision,
            is_applied,
            is_automatic: entry.is_by_system,
        };
        let mut verdict = Ok(());
        match action {
            "rollout.start" if !was_rolling && request.end.is_none() => {
                epoch.rolling.insert(number, ModelCohort::default());
                self.cases.count(RolloutCase::Started);
            }
            "rollout.stage" | "rollout.admit" if was_rolling => {
                let wave = self
                    .log
                    .waves
                    .get(entry.request_id)
                    .ok_or_else(|| format!("no leader proposed {change}"))?;
                verdict = request.place(change, entry.revision, self.cases);
                epoch.rolling.entry(number).or_default().follow(wave);
            }
            "rollout.pause" => {
                request.is_paused = true;
                self.cases.count(RolloutCase::Paused);
            }
            "rollout.resume" => request.is_paused = false,
            "rollout.release" => request.is_released = true,
            "change.apply" if was_rolling && request.stages.len() == request.intent.stages.len() => {
                verdict = request.pass(self.cases);
                request.end = Some(end(true));
                epoch.rolling.remove(&number);
                self.cases.count(RolloutCase::Applied);
            }
            "change.abort" if was_rolling => {
                request.end = Some(end(false));
                epoch.rolling.remove(&number);
                if entry.find("change.emergency").is_some() {
                    self.cases.count(RolloutCase::AbortedByEmergency);
                } else if !entry.is_by_system {
                    self.cases.count(RolloutCase::AbortedByHand);
                }
            }
            "change.propose" | "change.withdraw" | "change.overtake" | "change.rebase" if !was_rolling => {}
            _ => verdict = Err(format!("{action} is out of order")),
        }
        verdict.map_err(|why| format!("request {number}: {why}"))
    }

    /// An apply writes its intent, nothing changes below a rollout, and no config with a contract is deleted.
    fn check_edits(
        &self,
        entry: &ProjectEntry<'_>,
        after: &ProjectEpoch,
        edits: &LayerEdits,
    ) -> Result<(), String> {
        if let Some(applied) = entry.find("change.apply").and_then(|apply| self.requests.get(&number(apply)?))
            && applied.intent.edits != *edits
        {
            return Err(format!("an apply writes {edits:?} instead of {:?}", applied.intent.edits));
        }
        let schema = entry.find("schema.register").and_then(|change| resource(change).nth(1));
        for number in after.rolling.keys() {
            for LayerSlot { key, .. } in self.requests[number].intent.edits.keys() {
                if schema == Some(key) || edits.keys().any(|slot| slot.key == *key) {
                    return Err(format!(
                        "{key} or its schema changes during the rollout of request {number}"
                    ));
                }
            }
        }
        let is_gone = |key| after.document(LayerSlot::new(PROD, key), &LayerEdits::new()).is_none();
        match edits.keys().map(|slot| slot.key).find(|key| after.contracts.contains(key) && is_gone(*key)) {
            Some(key) => Err(format!("the deletion of {key} breaks its contract")),
            None => Ok(()),
        }
    }

    /// Every stable document and every candidate satisfies its schema and its contract.
    fn check_documents(&self, epoch: &ProjectEpoch) -> Result<(), String> {
        for slot in keys().flat_map(|key| [BASE, PROD].map(|environment| LayerSlot { environment, key })) {
            epoch.check_document(slot, &LayerEdits::new())?;
            for number in epoch.rolling.keys() {
                let edits = &self.requests[number].intent.edits;
                epoch.check_document(slot, edits).map_err(|why| format!("the candidate {why}"))?;
            }
        }
        Ok(())
    }
}

impl RequestHistory<'_> {
    /// Begins the next stage, or adds a wave to the present one. Stages count from 1.
    fn place(&mut self, change: &Value, revision: u64, cases: &CaseCounts) -> Result<(), String> {
        let stage = change["stage"].as_u64();
        let begins = change["action"] == "rollout.stage";
        let begun = self.stages.len() as u64;
        if let Some(present) = self.stages.last_mut().filter(|_| !begins && stage == Some(begun)) {
            present.push(revision);
            cases.count(RolloutCase::LaterWave);
            return if self.is_paused { Err("a wave is admitted during a pause".to_owned()) } else { Ok(()) };
        }
        if !begins || stage != Some(begun + 1) || self.stages.len() == self.intent.stages.len() {
            return Err(format!("stage {stage:?} follows stage {begun}"));
        }
        let verdict = self.pass(cases);
        self.stages.push(vec![revision]);
        verdict
    }

    /// Ends the present stage, if one has begun.
    fn pass(&mut self, cases: &CaseCounts) -> Result<(), String> {
        let Some(index) = self.stages.len().checked_sub(1) else { return Ok(()) };
        let is_manual = self.intent.stages[index].is_manual;
        let is_released = std::mem::take(&mut self.is_released);
        if self.is_paused || (is_manual && !is_released) {
            return Err(format!("stage {} passes although it is paused or not released", index + 1));
        }
        cases.count(if is_manual { RolloutCase::ManualStagePassed } else { RolloutCase::StagePassed });
        Ok(())
    }
}

/// All keys of the project.
pub(super) fn keys() -> impl Iterator<Item = &'static str> {
    ROLLED.into_iter().flat_map(|slot| [slot, slot.companion()]).chain(RACED).map(|slot| slot.key)
}

fn resource(change: &Value) -> impl Iterator<Item = &str> {
    change["resource"].as_str().unwrap_or_default().split(['/', '#'])
}

/// The number of the change request that a change concerns.
fn number(change: &Value) -> Option<u64> {
    change["resource"].as_str()?.split_once("/changes/")?.1.parse().ok()
}
