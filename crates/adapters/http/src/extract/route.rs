//! The parameters with which a change meets the policies.

use super::history::time;
use super::query::{flag, invalid, one_of, parsed, whole_number};
use super::review::request_id;
use crate::convert::rollout::{rollout_plan, waived};
use crate::problem::Problem;
use application::{ChangeRoute, Hazard, NamedValue, QueueManner, RequestContext, WriteTurn};
use domain::{ChangeWindow, ConsumerName, Reason, RequestStart, RequestTerms, RolloutPlan, Timestamp};
use guardian_api::operations::parameters::VALUES_NAMED_MAX;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;

/// The longest temporary change: a year.
const FOR_SECONDS_MAX: u64 = 365 * 24 * 60 * 60;

/// How a change meets the policies.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RouteQuery {
    #[serde(deserialize_with = "flag")]
    propose: bool,
    #[serde(deserialize_with = "start")]
    apply: RequestStart,
    #[serde(deserialize_with = "queue_manner")]
    queue: Option<QueueManner>,
    #[serde(deserialize_with = "duration")]
    for_seconds: Option<u64>,
    #[serde(deserialize_with = "time")]
    not_before: Option<Timestamp>,
    #[serde(deserialize_with = "time")]
    not_after: Option<Timestamp>,
    #[serde(deserialize_with = "request_id")]
    replaces: Option<u64>,
    #[serde(deserialize_with = "request_id")]
    schedule_revision: Option<u64>,
    #[serde(deserialize_with = "plan")]
    plan: Option<RolloutPlan>,
    #[serde(deserialize_with = "consumers")]
    waive: BTreeSet<ConsumerName>,
    #[serde(deserialize_with = "reason")]
    emergency: Option<Reason>,
    #[serde(deserialize_with = "hazards")]
    allow: Vec<Hazard>,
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
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct SetsQuery {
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
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct PruneQuery {
    #[serde(deserialize_with = "flag")]
    prune: bool,
}

impl PruneQuery {
    pub(crate) fn added_to(self, ctx: RequestContext) -> RequestContext {
        if self.prune { ctx.with_write_options(|options| options.prunes = true) } else { ctx }
    }
}

fn pointers<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    let pointers = Vec::<String>::deserialize(deserializer)?;
    let is_pointer = |text: &String| {
        (text.is_empty() || text.starts_with('/'))
            && text.split('~').skip(1).all(|rest| rest.starts_with(['0', '1']))
    };
    if pointers.len() > VALUES_NAMED_MAX || !pointers.iter().all(is_pointer) {
        return Err(D::Error::custom(format!(
            "must be at most {VALUES_NAMED_MAX} JSON Pointers, such as /level"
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
