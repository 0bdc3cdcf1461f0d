//! Judges versions by their values alone. Each change writes its own number, and the numbers count up, so a value shows
//! which change has set it, and which of two changes is the older.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The first is the base of the others.
pub const ENVIRONMENTS: [&str; 3] = ["default", "eu", "us"];
pub const FIELDS: [&str; 3] = ["a", "b", "c"];

type Values = BTreeMap<&'static str, u64>;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ChangeSort {
    Edit,
    Scheduled,
    Temporary,
    Commit,
    Emergency,
    Kill,
    Rollback,
}

#[derive(Clone, Debug)]
pub struct AskedChange {
    environment: usize,
    fields: Vec<&'static str>,
    sort: ChangeSort,
    /// The revision before it was asked for.
    asked: u64,
    request: Option<u64>,
    is_approved: bool,
    applied: Option<u64>,
    /// The layer before it was applied.
    replaced: Values,
}

#[derive(Clone, Debug, Default)]
struct ModelLayer {
    values: Values,
    is_killed: bool,
    /// What each temporary value must return to.
    returns_to: BTreeMap<&'static str, Option<u64>>,
    /// The same for every value that has ever been temporary, by its number. A way back may bring it back with its end.
    returned_to: BTreeMap<(&'static str, u64), Option<u64>>,
    /// The fields that each revision has changed.
    history: Vec<(u64, BTreeSet<&'static str>)>,
}

#[derive(Debug)]
pub struct ValueModel {
    is_protected: bool,
    layers: [ModelLayer; 3],
    /// By number, from 1.
    changes: BTreeMap<u64, AskedChange>,
}

impl AskedChange {
    pub fn new(environment: usize, fields: &[&'static str], sort: ChangeSort, asked: u64) -> Self {
        Self {
            environment,
            fields: fields.to_vec(),
            sort,
            asked,
            request: None,
            is_approved: false,
            applied: None,
            replaced: Values::new(),
        }
    }

    fn is_stop(&self) -> bool {
        matches!(self.sort, ChangeSort::Emergency | ChangeSort::Kill | ChangeSort::Rollback)
    }
}

fn is_near(one: usize, other: usize) -> bool {
    one == other || one == 0 || other == 0
}

impl ValueModel {
    pub fn new(is_protected: bool) -> Self {
        let layer = |fields: &[&'static str]| ModelLayer {
            values: fields.iter().map(|name| (*name, 0)).collect(),
            ..ModelLayer::default()
        };
        Self {
            is_protected,
            layers: [layer(&FIELDS), layer(&["a"]), layer(&["a"])],
            changes: BTreeMap::new(),
        }
    }

    /// Returns the number of the change, which is also its message.
    pub fn ask(&mut self, change: AskedChange) -> u64 {
        let number = self.changes.len() as u64 + 1;
        self.changes.insert(number, change);
        number
    }

    /// The values that the newest change writes.
    pub fn newest_values(&self) -> Value {
        let (number, change) = self.changes.last_key_value().expect("a change");
        change.fields.iter().map(|name| (*name, *number)).collect()
    }

    /// Notes the request that the newest change has become.
    pub fn answer(&mut self, request: Option<u64>) {
        self.changes.last_entry().expect("a change").get_mut().request = request;
    }

    pub fn approve(&mut self, request: u64) {
        for change in self.changes.values_mut().filter(|change| change.request == Some(request)) {
            change.is_approved = true;
        }
    }

    pub fn is_killed(&self, environment: usize) -> bool {
        self.layers[environment].is_killed
    }

    pub fn is_edit(&self, request: u64) -> bool {
        self.of_request(request).is_some_and(|(_, change)| !change.is_stop())
    }

    fn of_request(&self, request: u64) -> Option<(u64, &AskedChange)> {
        self.changes
            .iter()
            .find(|(_, change)| change.request == Some(request))
            .map(|(number, change)| (*number, change))
    }

    fn needs_approval(&self, change: &AskedChange) -> bool {
        self.is_protected && change.environment < 2 && change.sort != ChangeSort::Emergency
    }

    fn effective(&self, environment: usize) -> Values {
        self.layers[0]
            .values
            .iter()
            .chain(&self.layers[environment].values)
            .map(|(name, value)| (*name, *value))
            .collect()
    }

    /// Judges the next version of a layer.
    pub fn judge(&mut self, environment: usize, revision: u64, message: &str, document: &Value) {
        let members = document.as_object().expect("an object").keys();
        let unasked: Vec<_> = members
            .filter(|name| !["metadata", "state", "targeting", "variants"].contains(&name.as_str()))
            .collect();
        assert!(unasked.is_empty(), "nobody has asked for {unasked:?}");

        let before = self.layers[environment].clone();
        let values: Values = FIELDS
            .into_iter()
            .filter_map(|name| Some((name, document["metadata"][name].as_u64()?)))
            .collect();
        let changed: BTreeSet<_> =
            FIELDS.into_iter().filter(|name| values.get(name) != before.values.get(name)).collect();
        let is_killed =
            document["targeting"]["if"][0].as_str().is_some_and(|mark| mark.starts_with("killed"));
        assert!(is_killed || !before.is_killed, "`{message}` has ended a kill");

        let effective_before = [0, 1, 2].map(|environment| self.effective(environment));
        let layer = &mut self.layers[environment];
        layer.history.push((revision, changed.clone()));
        layer.returns_to.retain(|name, _| !changed.contains(name));
        (layer.values, layer.is_killed) = (values.clone(), is_killed);

        if let Ok(number) = message.parse() {
            self.judge_values(number, &before);
            self.judge_order(number, &effective_before);
            let change = self.changes.get_mut(&number).expect("it was asked for");
            (change.applied, change.replaced) = (Some(revision), before.values);
        } else if let Some(request) = message.strip_prefix("undo change request ") {
            let (number, undone) = self.of_request(request.parse().expect("a number")).expect("an edit");
            for name in changed {
                let step = (before.values.get(name), values.get(name));
                assert_eq!(
                    step,
                    (Some(&number), undone.replaced.get(name)),
                    "the undo of {number} at {name}"
                );
            }
        } else {
            for name in changed {
                assert_eq!(
                    before.values.get(name).and_then(|value| before.returned_to.get(&(name, *value))),
                    Some(&values.get(name).copied()),
                    "`{message}` at {name}"
                );
            }
        }
    }

    /// A change alters only its own values, and only with its approval.
    fn judge_values(&mut self, number: u64, before: &ModelLayer) {
        let change = &self.changes[&number];
        assert!(change.is_approved || !self.needs_approval(change), "{number} was not approved");
        assert_eq!(change.applied, None, "{number} was applied twice");

        let layer = &mut self.layers[change.environment];
        assert_eq!(
            layer.is_killed,
            before.is_killed || change.sort == ChangeSort::Kill,
            "the kill after {number}"
        );
        if change.sort != ChangeSort::Rollback {
            let mut expected = before.values.clone();
            expected.extend(change.fields.iter().map(|name| (*name, number)));
            assert_eq!(layer.values, expected, "the values after {number}");
        }
        for name in change.fields.iter().filter(|_| change.sort == ChangeSort::Temporary) {
            let value = before.values.get(name).copied();
            let first =
                value.and_then(|value| before.returned_to.get(&(*name, value)).copied()).unwrap_or(value);
            layer.returns_to.insert(name, first);
            layer.returned_to.insert((name, number), first);
        }
    }

    /// An older change overwrites no newer one, does not follow a newer stop, and is not passed in the queue.
    fn judge_order(&self, number: u64, effective_before: &[Values; 3]) {
        let change = &self.changes[&number];
        for (environment, before) in effective_before.iter().enumerate() {
            for name in change.fields.iter().filter(|name| self.effective(environment)[*name] == number) {
                assert!(
                    before[name] < number,
                    "{number} has overwritten {} at {name} in {environment}",
                    before[name]
                );
            }
        }

        let is_in_queue = |change: &AskedChange| {
            !change.is_stop() && change.sort != ChangeSort::Scheduled && !self.needs_approval(change)
        };
        let newer = self.changes.range(number + 1..);
        for (other, newer) in newer
            .filter(|(_, newer)| newer.applied.is_some() && is_near(newer.environment, change.environment))
        {
            assert!(
                !newer.is_stop() || change.sort == ChangeSort::Kill,
                "{number} was applied after the stop {other}"
            );
            assert!(
                !(is_in_queue(change) && is_in_queue(newer)),
                "{other} has jumped the queue before {number}"
            );
        }
    }

    /// A request may fail only if somebody has changed one of its values or has stopped its key, or if it follows a step.
    pub fn require_overtaken(&self, request: u64, cause: &str) {
        let Some((number, change)) = self.of_request(request) else { return };
        let near = self
            .layers
            .iter()
            .enumerate()
            .filter(|(environment, _)| is_near(*environment, change.environment));
        let is_changed = near.flat_map(|(_, layer)| &layer.history).any(|(revision, fields)| {
            *revision > change.asked
                && (change.sort == ChangeSort::Rollback
                    || change.fields.iter().any(|name| fields.contains(name)))
        });

        let others = || {
            self.changes
                .iter()
                .filter(|(other, _)| **other != number)
                .map(|(_, other)| other)
                .filter(|other| is_near(other.environment, change.environment))
        };
        // A stop that changes nothing has no version.
        let is_stopped = others()
            .any(|other| other.is_stop() && other.applied.is_none_or(|revision| revision > change.asked));
        let follows = change.sort == ChangeSort::Scheduled
            && others().any(|other| other.sort == ChangeSort::Scheduled && other.applied.is_none());
        assert!(is_changed || is_stopped || follows, "{number} was lost without a cause: {cause}");
    }

    pub fn require_no_temporary_value(&self) {
        assert!(
            self.layers.iter().all(|layer| layer.returns_to.is_empty()),
            "temporary values stay: {:?}",
            self.layers
        );
    }
}
