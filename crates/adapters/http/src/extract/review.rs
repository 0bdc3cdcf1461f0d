//! The parameters of change requests, alerts and webhooks.

use super::path::{names, params, text};
use super::query::{NUMBER_MAX, flag, number, one_of, parsed, whole_number};
use crate::problem::{Code, Problem};
use application::{ChangeFilter, ChangeStates, InboxSelection, IntendedEffects};
use axum::extract::FromRequestParts;
use domain::{
    AlertId, AlertState, ChangeRequestId, Ending, EnvironmentName, Measure, ProjectName, RouteName, WebhookId,
};
use http::request::Parts;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;

/// Defines the paths of things that have a number in a project.
macro_rules! numbered_paths {
    ($($(#[$doc:meta])* $type:ident: $field:ident => $id:ident;)*) => {$(
        names! {
            $(#[$doc])*
            $type {
                project: ProjectName = ProjectName::parse,
                $field: u64 = |text| id(stringify!($field), text),
            }
        }

        impl $type {
            pub(crate) fn id(self) -> $id {
                $id { project: self.project, number: self.$field }
            }
        }
    )*};
}

numbered_paths! {
    /// A change request.
    ChangePath: change => ChangeRequestId;
    /// An alert.
    AlertPath: alert => AlertId;
    /// A webhook.
    WebhookPath: webhook => WebhookId;
}

fn id(field: &'static str, text: &str) -> Result<u64, Problem> {
    number(text).filter(|id| *id > 0 && !text.starts_with('0')).ok_or_else(|| {
        let problem = Problem::new(Code::InvalidName, format!("{field} must be a whole number, at least 1"));
        problem.with("field", field).with("pattern", "^[1-9][0-9]*$")
    })
}

/// The filter of a list of change requests.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ChangeListQuery {
    #[serde(deserialize_with = "change_states")]
    state: ChangeStates,
    #[serde(deserialize_with = "environment")]
    environment: Option<EnvironmentName>,
}

impl ChangeListQuery {
    pub(crate) fn filter(self) -> ChangeFilter {
        ChangeFilter { states: self.state, environment: self.environment }
    }
}

/// The requests of all projects to list.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct InboxQuery {
    #[serde(deserialize_with = "inbox_selection")]
    pub(crate) select: InboxSelection,
}

/// How much of a change request to read.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct BriefQuery {
    #[serde(deserialize_with = "flag")]
    pub(crate) brief: bool,
}

/// How the instances return after an abort.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct AbortQuery {
    #[serde(deserialize_with = "flag")]
    pub(crate) now: bool,
}

/// What a retry ignores beside what its plan does.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RetryQuery {
    #[serde(deserialize_with = "measures")]
    ignore: BTreeSet<Measure>,
    #[serde(deserialize_with = "routes")]
    ignore_route: BTreeSet<RouteName>,
}

impl RetryQuery {
    pub(crate) fn intended(self) -> IntendedEffects {
        IntendedEffects { measures: self.ignore, routes: self.ignore_route }
    }
}

fn measures<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeSet<Measure>, D::Error> {
    let unknown = || D::Error::custom(format!("must be one of {}", guardian_api::MEASURES.join(", ")));
    Vec::<String>::deserialize(deserializer)?
        .iter()
        .map(|name| Measure::named(name).ok_or_else(unknown))
        .collect()
}

fn routes<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeSet<RouteName>, D::Error> {
    let refused = |error| D::Error::custom(format!("is refused: {error}"));
    Vec::<String>::deserialize(deserializer)?
        .iter()
        .map(|name| RouteName::parse(name).map_err(refused))
        .collect()
}

/// The filter of a list of alerts.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct AlertListQuery {
    #[serde(deserialize_with = "alert_state")]
    pub(crate) state: Option<AlertState>,
}

pub(super) fn request_id<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    whole_number(deserializer, 1, NUMBER_MAX).map(Some)
}

fn environment<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<EnvironmentName>, D::Error> {
    parsed(deserializer, |text| {
        EnvironmentName::parse(text).map(Some).map_err(|error| format!("is no name: {error}"))
    })
}

fn change_states<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ChangeStates, D::Error> {
    let endings = [Ending::Applied, Ending::Aborted, Ending::Rejected, Ending::Withdrawn, Ending::Expired];
    let ended = endings.map(|ending| (ending.name(), ChangeStates::Only(ending)));
    one_of(
        deserializer,
        &[
            &[
                ("open", ChangeStates::Open),
                ("rolling", ChangeStates::Rolling),
                ("awaiting_restart", ChangeStates::AwaitingRestart),
                ("closed", ChangeStates::Closed),
            ],
            &ended[..],
        ]
        .concat(),
    )
}

fn inbox_selection<'de, D: Deserializer<'de>>(deserializer: D) -> Result<InboxSelection, D::Error> {
    let selections = [
        ("to_approve", InboxSelection::ToApprove),
        ("to_apply", InboxSelection::ToApply),
        ("stopped", InboxSelection::Stopped),
        ("rolling", InboxSelection::Rolling),
        ("to_confirm", InboxSelection::ToConfirm),
    ];
    one_of(deserializer, &selections)
}

fn alert_state<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<AlertState>, D::Error> {
    let states = [AlertState::Open, AlertState::Acknowledged, AlertState::Resolved];
    one_of(deserializer, &states.map(|state| (state.name(), Some(state))))
}
