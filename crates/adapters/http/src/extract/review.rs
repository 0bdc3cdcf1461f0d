//! The parameters of change requests, alerts and webhooks.

use super::path::{ProjectNameParam, names, params, text};
use super::query::{NUMBER_MAX, flag, number, one_of, parsed, whole_number};
use crate::problem::{Code, Problem};
use application::{ChangeFilter, ChangeStates, InboxSelection, IntendedEffects};
use axum::extract::FromRequestParts;
use domain::limits::{IGNORED_ROUTES_MAX, ROUTE_NAME_BYTES_MAX};
use domain::{
    AlertId, AlertState, ChangeRequestId, Ending, EnvironmentName, Measure, ProjectName, RouteName, WebhookId,
};
use http::request::Parts;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;
use utoipa::IntoParams;
use utoipa::openapi::schema::{Array, ArrayBuilder, ObjectBuilder, Type};

/// Defines the paths of things that have a number in a project.
macro_rules! numbered_paths {
    ($($(#[$doc:meta])* $type:ident: $field:ident => $id:ident;)*) => {$(
        names! {
            $(#[$doc])*
            $type {
                /// The project's name.
                #[param(value_type = ProjectNameParam, inline, example = "demo")]
                project: ProjectName = ProjectName::parse,
                /// The id, a number from 1.
                #[param(minimum = 1, example = 1)]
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
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct ChangeListQuery {
    /// Only requests in this state; `open` includes `rolling`, and `closed` is every other state. `awaiting_restart`
    /// selects the applied requests whose guard is `waiting`.
    #[param(value_type = Option<String>, pattern = "^(open|rolling|awaiting_restart|closed|applied|aborted|rejected|withdrawn|expired)$", example = "open")]
    #[serde(deserialize_with = "change_states")]
    state: ChangeStates,
    /// Only requests that reach this environment.
    #[param(value_type = Option<String>, max_length = 63, pattern = "name")]
    #[serde(deserialize_with = "environment")]
    environment: Option<EnvironmentName>,
}

impl ChangeListQuery {
    pub(crate) fn filter(self) -> ChangeFilter {
        ChangeFilter { states: self.state, environment: self.environment }
    }
}

/// The requests of all projects to list.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct InboxQuery {
    /// `to_approve` is the default. `to_apply`: the caller's own requests that can be applied now and do not start by themselves.
    /// `stopped`: the caller's own requests of the last week that were rejected or are stale, and were not repeated.
    /// `rolling`: the running rollouts that the caller may read. `to_confirm`: the proposals of the caller's assistants.
    #[param(value_type = Option<String>, example = "to_apply")]
    #[serde(deserialize_with = "inbox_selection")]
    pub(crate) select: InboxSelection,
}

/// How much of a change request to read.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct BriefQuery {
    /// `true`: without diffs, comments, checks and actions. Use it for polling.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    pub(crate) brief: bool,
}

/// How the instances return after an abort.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct AbortQuery {
    /// `true`: instances that restart for a change return all at once. Also for a request that is already aborted or undone.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    pub(crate) now: bool,
}

/// What a retry ignores beside what its plan does.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct RetryQuery {
    /// A measure to add to `ignore` of the plan; may be repeated.
    #[param(required = false, schema_with = measures_schema)]
    #[serde(deserialize_with = "measures")]
    ignore: BTreeSet<Measure>,
    /// A route to add to `ignore_routes` of the plan; may be repeated.
    #[param(required = false, schema_with = routes_schema)]
    #[serde(deserialize_with = "routes")]
    ignore_route: BTreeSet<RouteName>,
}

impl RetryQuery {
    pub(crate) fn intended(self) -> IntendedEffects {
        IntendedEffects { measures: self.ignore, routes: self.ignore_route }
    }
}

fn measures_schema() -> Array {
    let name = ObjectBuilder::new().schema_type(Type::String).pattern(Some("measure"));
    ArrayBuilder::new().items(name.examples(["4xx"]).build()).build()
}

fn routes_schema() -> Array {
    let name = ObjectBuilder::new().schema_type(Type::String).pattern(Some("line"));
    let name = name.min_length(Some(1)).max_length(Some(ROUTE_NAME_BYTES_MAX)).examples(["GET /old"]);
    ArrayBuilder::new().items(name.build()).max_items(Some(IGNORED_ROUTES_MAX)).build()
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
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct AlertListQuery {
    /// Only alerts in this state.
    #[param(value_type = Option<String>, pattern = "^(open|acknowledged|resolved)$", example = "open")]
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
