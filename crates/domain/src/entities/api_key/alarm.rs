//! Alarms, as a monitor sends them and as its API key retains them.

use crate::{Digest, EnvironmentId, EnvironmentName, KeyRef, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What is known of one monitor.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct MonitorState {
    /// When it last sent an alarm, to within a minute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_alarm_at: Option<Timestamp>,
    /// Those that can still stop a change. A resolved one stays, so that a late copy does not raise it again.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub alarms: BTreeMap<Digest, Alarm>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Alarm {
    pub environment: EnvironmentName,
    /// The monitor's words.
    pub name: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<String>,
    pub began_at: Timestamp,
    pub is_firing: bool,
    /// Whether it began at its arrival, because the monitor gave no earlier time.
    pub is_undated: bool,
}

/// One alarm as a monitor has sent it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AlarmNotice {
    /// The same for each delivery of this alarm.
    pub id: Digest,
    pub name: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<String>,
    /// `None` if it begins at its arrival.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began_at: Option<Timestamp>,
    pub is_firing: bool,
}

/// The alarms of one request.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AlarmDelivery {
    pub environment: EnvironmentId,
    pub notices: Vec<AlarmNotice>,
}

/// A delivery has changed what is known of a monitor.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AlarmArrival {
    pub key: KeyRef,
    pub monitor: MonitorState,
    /// The first of its alarms that has begun to fire.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raised: Option<Alarm>,
}

impl AlarmNotice {
    /// The clock of a monitor may be ahead, but no alarm begins after its arrival.
    pub(super) fn alarm_in(&self, environment: &EnvironmentName, arrival: Timestamp) -> Alarm {
        let began_at = self.began_at.filter(|began| *began < arrival);
        Alarm {
            environment: environment.clone(),
            name: self.name.clone(),
            service: self.service.clone(),
            began_at: began_at.unwrap_or(arrival),
            is_firing: self.is_firing,
            is_undated: began_at.is_none(),
        }
    }
}
