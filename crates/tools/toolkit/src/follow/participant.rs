//! The part of a follower in the fleet: it reports what the process has done with its replica.

use super::{ConfigsByKey, Replica};
use crate::failure::{Failure, Result};
use crate::output::note;
use guardian_client::{InstanceOptions, InstanceReporter, InstanceStatus};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::Arc;
use tokio::sync::watch;

const HOST_NAME_FILE: &str = "/proc/sys/kernel/hostname";

/// Reports one environment of an instance.
#[derive(Debug)]
pub struct Participant {
    replica: watch::Sender<Replica>,
    reporter: Arc<InstanceReporter>,
    status: InstanceStatus,
    /// The generation of the replica that was processed last.
    generation: u64,
}

impl Participant {
    pub fn new(replica: watch::Sender<Replica>, reporter: Arc<InstanceReporter>) -> Self {
        Self { replica, reporter, status: InstanceStatus::default(), generation: 0 }
    }

    pub fn reporter(&self) -> &InstanceReporter {
        &self.reporter
    }

    /// Reports that the process runs the stable configs of this replica, except the `rejected` keys.
    pub fn processed(&mut self, replica: &Replica, rejected: BTreeMap<String, String>) {
        let Some(state) = replica.state.as_ref().filter(|_| replica.is_confirmed()) else { return };
        if self.generation == replica.generation() {
            self.reporter.advance(state.revision);
        } else {
            // The change may be the end of an outage, after which the nodes may not know the instance.
            self.reporter.repeat();
        }
        (self.generation, self.status.revision) = (replica.generation(), state.revision);
        self.status.rejected = rejected;
        self.report();
    }

    /// Reports that the candidates of these change requests work.
    pub fn accept(&self, requests: &BTreeSet<u64>) {
        Replica::accept(&self.replica, requests);
        self.report();
    }

    /// Rejects candidates after a failure that has no known cause among the `running` ones: those that are new, or all
    /// if none is.
    pub fn reject(&self, running: &BTreeSet<u64>, reason: &str) {
        let untried = &self.replica.borrow().untried() & running;
        Replica::reject(&self.replica, if untried.is_empty() { running } else { &untried }, reason);
        self.report();
    }

    /// Reports the verdicts of the replica, once a server has answered.
    pub fn report(&self) {
        let replica = self.replica.borrow();
        if replica.is_confirmed() {
            self.reporter
                .report(InstanceStatus { changes: replica.verdicts().clone(), ..self.status.clone() });
        }
    }
}

/// The keys to blame if `wanted` cannot be used: those that differ from `accepted`, or else those that changed last.
pub fn blamed_keys(wanted: &ConfigsByKey, accepted: &ConfigsByKey, reason: &str) -> BTreeMap<String, String> {
    let mut keys: Vec<&String> =
        wanted.keys().chain(accepted.keys()).filter(|key| wanted.get(*key) != accepted.get(*key)).collect();
    if keys.is_empty() {
        let newest = wanted.values().map(|config| config.meta.revision).max();
        keys.extend(
            wanted.iter().filter(|(_, config)| Some(config.meta.revision) == newest).map(|(key, _)| key),
        );
    }
    keys.into_iter().map(|key| (key.clone(), reason.to_owned())).collect()
}

/// The checked options of an instance. Without an id, it is named after the host.
pub fn instance_options(
    id: Option<&str>,
    labels: impl IntoIterator<Item = (String, String)>,
) -> Result<InstanceOptions> {
    let host = || {
        let unknown =
            |error| Failure::io("cannot read the host name", &error).advise("give the instance an id");
        fs::read_to_string(HOST_NAME_FILE).map(|name| name.trim().to_owned()).map_err(unknown)
    };
    let options = InstanceOptions::new(id.map_or_else(host, |id| Ok(id.to_owned()))?).on_notice(note);
    let options = labels.into_iter().fold(options, |options, (name, value)| options.label(name, value));
    options.check()?;
    Ok(options)
}
