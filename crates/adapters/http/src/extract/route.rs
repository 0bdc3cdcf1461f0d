//! The parameters with which a change meets the policies.

use super::history::time;
use super::query::{flag, invalid, one_of, parsed, whole_number};
use super::review::request_id;
use crate::convert::rollout::{rollout_plan, waived};
use crate::problem::Problem;
use application::{ChangeRoute, Hazard, NamedValue, QueueManner, RequestContext, WriteTurn};
use domain::{ChangeWindow, ConsumerName, Reason, RequestStart, RequestTerms, RolloutPlan, Timestamp};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;
use utoipa::IntoParams;
use utoipa::openapi::schema::{Array, ArrayBuilder, ObjectBuilder, Type};

/// The longest temporary change: a year.
const FOR_SECONDS_MAX: u64 = 365 * 24 * 60 * 60;
/// Maximum number of values that a write names in its query.
const NAMED_VALUES_MAX: usize = 32;

/// How a change meets the policies.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct RouteQuery {
    /// `true`: submit the change as a change request, and respond with 202. A change that would change nothing gets its
    /// usual response.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    propose: bool,
    /// Make the change in the way that the policies demand: directly, or as a change request that starts by itself in its
    /// turn. The response is the usual one, or 202 with that request. `when_ready` also waits for approvals and for the
    /// end of a freeze. `if_ready` does not: it is refused as a plain change is, unless only rollouts or the stages of
    /// automatic policies are in the way. With `propose=true`, the change is always a request.
    #[param(value_type = Option<String>, pattern = "^(if_ready|when_ready)$")]
    #[serde(deserialize_with = "start")]
    apply: RequestStart,
    /// With `apply`: whether to wait for the rollouts of the same keys. Default: `true` with `when_ready`. With
    /// `if_ready`, it waits for those of automatic policies.
    #[param(value_type = Option<bool>)]
    #[serde(deserialize_with = "queue_manner")]
    queue: Option<QueueManner>,
    /// Make the change temporary: its values return to what they were this many seconds after it is applied.
    #[param(value_type = Option<u64>, minimum = 1, maximum = 31_536_000)]
    #[serde(deserialize_with = "duration")]
    for_seconds: Option<u64>,
    /// With `propose=true`: from this time on, the cluster applies the request by itself once it is approved. At most five
    /// minutes in the past.
    #[param(value_type = Option<String>, format = DateTime)]
    #[serde(deserialize_with = "time")]
    not_before: Option<Timestamp>,
    /// With `propose=true` or `apply`: when the request expires. Default: after 7 days.
    #[param(value_type = Option<String>, format = DateTime)]
    #[serde(deserialize_with = "time")]
    not_after: Option<Timestamp>,
    /// With `propose=true`: an earlier request of the same author, which is withdrawn. The new one keeps its times, its
    /// plan and its duration, unless it has its own.
    #[param(value_type = Option<u64>, minimum = 1)]
    #[serde(deserialize_with = "request_id")]
    replaces: Option<u64>,
    /// With `not_before` or `apply`: the `Guardian-Revision` of the read with `scheduled_at` or `queued` that the change was
    /// made from. If the config or the requests before it have changed since, the response is `version_conflict`.
    #[param(value_type = Option<u64>, minimum = 1)]
    #[serde(deserialize_with = "request_id")]
    schedule_revision: Option<u64>,
    /// With `propose=true`: the plan of a rollout, as JSON. Default: the `min_plan` of the policy, or none.
    #[param(value_type = Option<String>, pattern = r#"^\{.*\}$"#)]
    #[serde(deserialize_with = "plan")]
    plan: Option<RolloutPlan>,
    /// With `propose=true`: the consumers whose contracts the change may break, separated by commas.
    #[param(value_type = Option<String>, max_length = 3200, pattern = "^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?(,[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?)*$")]
    #[serde(deserialize_with = "consumers")]
    waive: BTreeSet<ConsumerName>,
    /// The reason for making the change in spite of approvals, freezes, plans and contracts. Opens an alert.
    #[param(value_type = Option<String>, min_length = 1, max_length = 1000, pattern = "text")]
    #[serde(deserialize_with = "reason")]
    emergency: Option<Reason>,
    /// The hazards that must not refuse the change, separated by commas. The refusal `unsafe_change` names its hazard.
    #[param(value_type = Option<String>, max_length = 200, pattern = "^[a-z_]+(,[a-z_]+)*$", example = "in_use")]
    #[serde(deserialize_with = "hazards")]
    allow: Vec<Hazard>,
    /// `true`: store the values of the written documents that look like credentials as secrets.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    seal: bool,
}

impl RouteQuery {
    /// The context with the route and the options of the write.
    pub(crate) fn added_to(self, ctx: RequestContext) -> Result<RequestContext, Problem> {
        self.check()?;
        let Self { propose, apply, queue, for_seconds, not_before, not_after, replaces, plan, waive, .. } =
            self;
        let terms = RequestTerms {
            window: ChangeWindow { not_before, not_after },
            schedule_revision: self.schedule_revision.map(domain::Revision),
            replaces,
            plan,
            waive,
            start: apply,
            ..RequestTerms::default()
        };

        let (route, turn) = match (self.emergency, apply) {
            (Some(reason), _) => (ChangeRoute::Emergency(reason), None),
            _ if propose => (ChangeRoute::Propose(Box::new(terms)), None),
            (None, RequestStart::Manual) => (ChangeRoute::Direct, None),
            (None, RequestStart::WhenReady) => {
                (ChangeRoute::Direct, Some(WriteTurn { terms, manner: queue.unwrap_or(QueueManner::Always) }))
            }
            (None, RequestStart::IfReady | RequestStart::Automatic) => {
                let terms = RequestTerms { start: RequestStart::Automatic, ..terms };
                (
                    ChangeRoute::Direct,
                    Some(WriteTurn { terms, manner: queue.unwrap_or(QueueManner::IfAutomatic) }),
                )
            }
        };
        let ctx = RequestContext { route, ..ctx };
        if turn.is_none() && for_seconds.is_none() && self.allow.is_empty() && !self.seal {
            return Ok(ctx);
        }
        Ok(ctx.with_write_options(|options| {
            options.turn = turn;
            options.allowed = self.allow;
            options.seals_suspects = self.seal;
            options.duration_ms = for_seconds.map(|seconds| seconds * 1000);
        }))
    }

    /// Refuses a parameter that would have no effect.
    fn check(&self) -> Result<(), Problem> {
        let applies = self.apply != RequestStart::Manual;
        let of_proposal = "needs propose=true";
        let faults = [
            (
                self.schedule_revision.is_some() && self.not_before.is_none() && !applies,
                "schedule_revision",
                "needs not_before or apply",
            ),
            (self.emergency.is_some() && self.propose, "emergency", "cannot be combined with propose=true"),
            (self.emergency.is_some() && applies, "emergency", "cannot be combined with apply"),
            (
                self.queue.is_some() && (!applies || self.propose),
                "queue",
                "needs apply, and cannot be combined with propose=true",
            ),
            (self.not_before.is_some() && !self.propose, "not_before", of_proposal),
            (self.not_after.is_some() && !self.propose && !applies, "not_after", of_proposal),
            (self.replaces.is_some() && !self.propose, "replaces", of_proposal),
            (self.plan.is_some() && !self.propose, "plan", of_proposal),
            (!self.waive.is_empty() && !self.propose, "waive", of_proposal),
        ];
        faults
            .into_iter()
            .find(|(is_fault, ..)| *is_fault)
            .map_or(Ok(()), |(_, name, rule)| Err(invalid(name, rule)))
    }
}

/// The values that the write of a whole document means.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct SetsQuery {
    /// The JSON Pointer of a value that this write sets, even if the document has it already; may be repeated. A change
    /// request or a temporary change covers these values, beside those that differ from the version in `If-Match`.
    #[param(required = false, schema_with = pointers_schema)]
    #[serde(deserialize_with = "pointers")]
    sets: Vec<String>,
}

impl SetsQuery {
    pub(crate) fn added_to(self, ctx: RequestContext) -> RequestContext {
        if self.sets.is_empty() {
            return ctx;
        }
        let named = self.sets.into_iter().map(|pointer| NamedValue { pointer, may_be_derived: true });
        ctx.with_write_options(|options| options.named.extend(named))
    }
}

/// Why a transaction deletes configs.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct PruneQuery {
    /// `true`: the deletions follow from what a folder lacks, and nobody has named them. A key that a program uses then
    /// refuses the change with the hazard `in_use`.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    prune: bool,
}

impl PruneQuery {
    pub(crate) fn added_to(self, ctx: RequestContext) -> RequestContext {
        if self.prune { ctx.with_write_options(|options| options.prunes = true) } else { ctx }
    }
}

fn pointers_schema() -> Array {
    let pointer = ObjectBuilder::new().schema_type(Type::String).pattern(Some("^(/([^~]|~[01])*)?$"));
    ArrayBuilder::new()
        .items(pointer.examples(["/max_items"]).build())
        .max_items(Some(NAMED_VALUES_MAX))
        .build()
}

fn pointers<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    let pointers = Vec::<String>::deserialize(deserializer)?;
    let is_pointer = |text: &String| {
        (text.is_empty() || text.starts_with('/'))
            && text.split('~').skip(1).all(|rest| rest.starts_with(['0', '1']))
    };
    if pointers.len() > NAMED_VALUES_MAX || !pointers.iter().all(is_pointer) {
        return Err(D::Error::custom(format!(
            "must be at most {NAMED_VALUES_MAX} JSON Pointers, such as /level"
        )));
    }
    Ok(pointers)
}

fn start<'de, D: Deserializer<'de>>(deserializer: D) -> Result<RequestStart, D::Error> {
    one_of(deserializer, &[("if_ready", RequestStart::IfReady), ("when_ready", RequestStart::WhenReady)])
}

fn queue_manner<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<QueueManner>, D::Error> {
    flag(deserializer).map(|waits| Some(if waits { QueueManner::Always } else { QueueManner::Never }))
}

fn duration<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    whole_number(deserializer, 1, FOR_SECONDS_MAX).map(Some)
}

fn plan<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<RolloutPlan>, D::Error> {
    parsed(deserializer, |text| {
        let body = crate::strict::from_slice(text.as_bytes())
            .map_err(|error| format!("is no rollout plan: {error}"))?;
        rollout_plan("", &body).map(Some).map_err(|problem| problem.detail().trim_start().to_owned())
    })
}

fn consumers<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeSet<ConsumerName>, D::Error> {
    parsed(deserializer, |text| waived(text.split(',')).map_err(|error| format!("is refused: {error}")))
}

fn hazards<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Hazard>, D::Error> {
    let hazard = |name: &str| {
        Hazard::ALL.iter().copied().find(|hazard| hazard.as_str() == name).ok_or_else(|| {
            let names: Vec<_> = Hazard::ALL.iter().map(|hazard| hazard.as_str()).collect();
            format!("must name some of {}", names.join(", "))
        })
    };
    parsed(deserializer, |text| text.split(',').map(hazard).collect())
}

fn reason<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Reason>, D::Error> {
    parsed(deserializer, |text| match Reason::parse(text) {
        Ok(_) if text.trim().is_empty() => Err("needs a reason".to_owned()),
        parsed => parsed.map(Some).map_err(|error| format!("needs a reason: {error}")),
    })
}
