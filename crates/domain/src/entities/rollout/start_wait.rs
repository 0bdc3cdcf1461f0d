//! What the state keeps of a guard that waits for first starts.

use crate::{EnvironmentName, LabelValue, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct AwaitedService {
    pub environment: EnvironmentName,
    /// Its label `service`. All instances without one count as one service.
    pub label: Option<LabelValue>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct StartWait {
    /// The services that have not tested the change yet.
    pub awaited: BTreeSet<AwaitedService>,
    /// When the guard last began to wait.
    pub since: Timestamp,
    /// `None` while it waits.
    pub watch: Option<StartWatch>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct StartWatch {
    /// The awaited services in which a process has started with the change.
    pub services: BTreeSet<AwaitedService>,
    /// When the service that has joined last had its first such process.
    pub began_at: Timestamp,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum StartStep {
    Wait(BTreeSet<AwaitedService>),
    Watch(StartWatch),
}
