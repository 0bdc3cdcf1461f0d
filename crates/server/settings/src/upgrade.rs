//! The settings in `[upgrade]`, declared as in [`super::sections`].

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;
use std::time::Duration;

/// Seconds in a minute.
const MINUTE_S: u64 = 60;

/// The last step of an upgrade: the activation of the new format version.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct UpgradeSection {
    /// How long the leader waits, after all members are upgraded, before it activates the newest format version. Until
    /// then, every member can return to the previous release. 0 leaves the activation to `guardian cluster activate`.
    #[default = 1440]
    #[schemars(range(max = 525_600))]
    pub activate_after_minutes: u64,
}

impl UpgradeSection {
    /// The time until the activation; `None` if it is not automatic.
    pub fn soak(&self) -> Option<Duration> {
        let minutes = Some(self.activate_after_minutes).filter(|minutes| *minutes > 0);
        minutes.map(|minutes| Duration::from_secs(minutes * MINUTE_S))
    }
}
