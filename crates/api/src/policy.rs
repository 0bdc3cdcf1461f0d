//! Bodies of policies, which protect environments.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The rules of a new or changed policy.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"approvals": 1})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct PolicyPut {
    /// How many users must approve a change. With 0 and no `min_plan`, changes need no request.
    #[cfg_attr(feature = "openapi", schema(maximum = 10))]
    pub approvals: u32,
    /// The ids of the only users whose approvals count. Default: every user with the permission to approve.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100))]
    pub approvers: Option<Vec<String>>,
    /// The times in which nothing may change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 50))]
    pub freezes: Vec<FreezeBody>,
    /// Changes to documents need a rollout whose plan is at least as careful as this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_plan: Option<crate::RolloutPlanBody>,
    /// Other rules for some keys; the first match counts. Default: those that the policy has. `[]` removes them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_items = 20))]
    pub exceptions: Option<Vec<PolicyExceptionBody>>,
    /// The freezes that repeat every week. Default: those that the policy has. `[]` removes them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_items = 14))]
    pub weekly_freezes: Option<Vec<WeeklyFreezeBody>>,
    /// Whether `apply=if_ready` starts the demanded rollouts, and kills, rollbacks of the last change and changes that no
    /// instance reads skip the stages. Switching it on loosens a policy. Default: what the policy has; `true` for a new one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub automatic: Option<bool>,
    /// The environments that finish the stages of a change before this one gets it, if the change reaches them too.
    /// Default: those that the policy has. `[]` removes them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Vec<String>>,
}

/// A time in which an environment accepts only emergency changes.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct FreezeBody {
    /// The start, inclusive.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub from: String,
    /// The end, exclusive.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub until: String,
    /// Shown to those whose changes are refused. At most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 1000, pattern = "text"))]
    pub reason: String,
}

/// A freeze that is in force whenever the clocks of a time zone show a time from `from` until `until`.
///
/// If the clocks skip its start, it begins when they resume, and in a repeated hour it happens twice. The policy stores
/// the zone's offsets through 2099; storing newer ones counts as loosening it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct WeeklyFreezeBody {
    /// The start, inclusive: a day from `mon` to `sun` and a time, such as `fri 16:00`.
    pub from: String,
    /// The end, exclusive, such as `mon 08:00`.
    pub until: String,
    /// The IANA name of the zone, such as `Europe/Berlin` or `UTC`.
    pub time_zone: String,
    /// Shown to those whose changes are refused. At most 1000 bytes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 1000, pattern = "text"))]
    pub reason: String,
}

/// The policy of a protected environment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"environment": "prod", "approvals": 1, "freezes": [], "version": 1042,
    "updated_at": "2026-11-21T09:30:00.125Z", "updated_by": "api-key:0198c0de", "names": {}})))]
pub struct PolicyBody {
    /// The protected environment.
    pub environment: String,
    /// How many users must approve a change.
    pub approvals: u32,
    /// The ids of the only users whose approvals count; absent if every user with the permission counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvers: Option<Vec<String>>,
    /// The times in which nothing may change.
    pub freezes: Vec<FreezeBody>,
    /// The revision of the last change to the policy. It is the `ETag`.
    pub version: u64,
    /// When the policy last changed.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub updated_at: String,
    /// The actor of the last change.
    pub updated_by: String,
    /// Names of actors such as `user:<id>`, as far as the caller may see them.
    pub names: BTreeMap<String, String>,
    /// Changes to documents need a rollout whose plan is at least as careful as this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::known_members::deserialize")]
    pub min_plan: Option<crate::RolloutPlanBody>,
    /// Other rules for some keys; the first match counts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(deserialize_with = "crate::known_members::deserialize")]
    pub exceptions: Vec<PolicyExceptionBody>,
    /// The freezes that repeat every week.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(deserialize_with = "crate::known_members::deserialize")]
    pub weekly_freezes: Vec<WeeklyFreezeBody>,
    /// Whether clients start the demanded rollouts by themselves, and some changes skip the stages. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub automatic: bool,
    /// The environments that finish the stages of a change before this one gets it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub after: Vec<String>,
    /// Whether the environment has it for its name, and nobody has set a policy since. It then demands nothing of a direct
    /// change that no instance reads, and any other policy may replace it. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_name: bool,
    /// The period of a weekly freeze that is in force, or else the next one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_weekly_freeze: Option<FreezeBody>,
    /// The exceptions that never apply, and a lack of approvers. Absent in lists.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Whether it demands more approvals than there are users who may give them. Absent in lists.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_approvers: bool,
}

/// What a change reaches, and what the policies there demand.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ImpactBody {
    /// The environments whose effective documents or rules the change can affect.
    pub environments: Vec<String>,
    /// The fewest approvals that are still missing.
    pub approvals_needed: u32,
    /// The policies of these environments.
    pub policies: Vec<PolicyDemandBody>,
    /// Whether a policy demands stages of this change to documents, and every policy that does is `automatic`. Absent
    /// if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub automatic: bool,
    /// The messages of `warning_details`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// What the author may not have meant: in a dry run, in a new request, and when one open request is read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warning_details: Vec<crate::WarningBody>,
    /// For a change to documents: who reads them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub readers: Option<crate::ReadersBody>,
}

/// What one policy demands of a change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct PolicyDemandBody {
    /// The protected environment.
    pub environment: String,
    /// The approvals that the policy demands.
    pub approvals_required: u32,
    /// The approvals that count for it.
    pub approvals: u32,
    /// The ids of the only users whose approvals count; absent if every user with the permission counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvers: Option<Vec<String>>,
    /// The freeze that is in force, or for a scheduled request the one at its time. Its end includes adjoining freezes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub freeze: Option<FreezeBody>,
    /// Changes to documents need a rollout whose plan is at least as careful as this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::known_members::deserialize")]
    pub min_plan: Option<crate::RolloutPlanBody>,
}

/// The response of a dry run with the impact of the change.
#[derive(Clone, Debug, Serialize)]
pub struct ImpactAnswer<B> {
    /// The response.
    #[serde(flatten)]
    pub body: B,
    /// Absent for a change that no policy can concern.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub impact: Option<ImpactBody>,
}

/// Rules that replace those of a policy for the documents of some keys. It needs `keys`, `prefixes` or `schema`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct PolicyExceptionBody {
    /// The keys that it matches.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100))]
    pub keys: Vec<String>,
    /// The prefixes of further keys that it matches.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 100))]
    pub prefixes: Vec<String>,
    /// It matches only configs that have this schema before and after the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema: Option<String>,
    /// How many users must approve. Default: as many as the policy demands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 10))]
    pub approvals: Option<u32>,
    /// The least careful plan. Default: that of the policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_plan: Option<crate::RolloutPlanBody>,
    /// `false`: its keys need no rollout, and it has no `min_plan`. Default: what the stored exception with the same keys,
    /// prefixes and schema has, or else `true`. A response has it only if it is `false`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<bool>,
}
