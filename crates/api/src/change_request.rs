//! Bodies of change requests.

use crate::{EffectBody, ImpactBody, ProblemBody, TransactionOperationBody};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A change request for documents.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"message": "raise the limit", "operations": [{"op": "put", "environment": "default",
    "key": "checkout.limits", "content": {"max_items": 20}, "expected_version": "any"}]})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NewChangeRequestBody {
    /// 1 to 2,000 operations, as in a transaction.
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 2000))]
    pub operations: Vec<TransactionOperationBody>,
    /// The reason for the change, at most 1000 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
    /// The start of the window. From then on, the cluster applies the request by itself once it is approved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub not_before: Option<String>,
    /// The end of the window, when the request expires. Default: 7 days after its start or the submission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub not_after: Option<String>,
    /// An earlier request of the same author. It is withdrawn; its comments carry over and its approvals do not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 9_223_372_036_854_775_807_i64))]
    pub replaces: Option<u64>,
    /// The plan of a rollout, which `apply` starts. Default: the `min_plan` of the policy, or none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<crate::RolloutPlanBody>,
    /// The consumers whose contracts the change may break.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 50, pattern = "consumer"))]
    pub waive: Vec<String>,
}

/// An approval of a change request.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"digest": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NewApprovalBody {
    /// The `digest` of the request that was reviewed.
    #[cfg_attr(feature = "openapi", schema(pattern = "^[0-9a-f]{64}$"))]
    pub digest: String,
}

/// A comment on a change request.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"text": "Is 20 enough for the sale?"})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NewCommentBody {
    /// 1 to 4000 bytes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 4000, pattern = "text"))]
    pub text: String,
}

/// A change that waits for approvals or for its time, or has ended. The last four members are present only when one
/// request is read.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"id": 7, "project": "demo", "state": "open", "stale": false, "ready": false,
    "digest": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab", "message": "raise the limit",
    "created_by": "api-key:0198c0de", "created_at": "2026-11-21T09:30:00.125Z", "expires_at": "2026-11-28T09:30:00.125Z",
    "targets": [{"kind": "config", "environment": "prod", "name": "checkout.limits"}], "target_count": 1,
    "approvals": [], "comment_count": 0, "console_path": "/ui/projects/demo/changes/7", "names": {},
    "impact": {"environments": ["prod"], "approvals_needed": 1,
    "policies": [{"environment": "prod", "approvals_required": 1, "approvals": 0}]}})))]
pub struct ChangeRequestBody {
    /// The number within the project.
    pub id: u64,
    /// The project.
    pub project: String,
    /// `open`, `rolling`, `applied`, `aborted`, `rejected`, `withdrawn` or `expired`. Later releases may add states.
    pub state: String,
    /// Whether another change has overtaken it, or a request that it follows cannot be applied. It can then never be
    /// applied. A stale request that starts by itself and needs no approval is also withdrawn.
    pub stale: bool,
    /// The change that has made it stale, if the caller may read that config.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub overtaken_by: Option<Box<OvertakingChangeBody>>,
    /// `true` if the cluster applies it in its turn, once it is ready.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "openapi", schema(required = false))]
    pub starts_by_itself: bool,
    /// While it is in the queue: the request that must start or end before it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<u64>,
    /// For a temporary change: how long it lasts once it is applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub for_seconds: Option<u64>,
    /// For the request of the system that ends a temporary change at `not_before`: what it takes back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub ends: Option<Box<TemporaryChangeBody>>,
    /// Whether approvals, freezes and the window allow it to be applied now.
    pub ready: bool,
    /// The request whose rollout locks one of its configs. Until that ends, it cannot be applied even if it is `ready`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locked_by: Option<u64>,
    /// The scheduled requests that must still be applied before this one, in their order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub follows: Vec<u64>,
    /// SHA-256 of the content, the window, the plan and the waivers. An approval names it.
    pub digest: String,
    /// The reason for the change.
    pub message: String,
    /// The author.
    pub created_by: String,
    /// When it was submitted.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The start of the window. From then on, the cluster applies the request by itself once it is approved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub not_before: Option<String>,
    /// The end of the window, if the author gave one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub not_after: Option<String>,
    /// When it expires if it is still open.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub expires_at: String,
    /// The first 100 things that it changes.
    pub targets: Vec<ChangeTargetBody>,
    /// The number of things that it changes.
    pub target_count: u64,
    /// The approvals, the oldest first.
    pub approvals: Vec<ApprovalBody>,
    /// What it reaches. A request that has ended has only `environments`, as they were at its submission.
    pub impact: ImpactBody,
    /// The number of comments.
    pub comment_count: u64,
    /// When it ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub closed_at: Option<String>,
    /// The actor that applied, rejected or withdrew it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed_by: Option<String>,
    /// Why it ended, if a reason was given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The revision that applied it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied_revision: Option<u64>,
    /// The request that it replaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<u64>,
    /// The assistant that has proposed the change. If it is also `created_by`, a user must confirm the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub assistant: Option<AssistantBody>,
    /// For the proposal of an assistant: the request as which a user has confirmed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirmed_as: Option<u64>,
    /// The path of its page in the console.
    pub console_path: String,
    /// Names of actors such as `user:<id>`, as far as the caller may see them.
    pub names: BTreeMap<String, String>,
    /// The plan of its rollout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::known_members::deserialize")]
    pub plan: Option<crate::RolloutPlanBody>,
    /// The plan that its author or a policy gave, if Guardian has added an order, stages or a longer guard to that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::known_members::deserialize")]
    pub given_plan: Option<crate::RolloutPlanBody>,
    /// The consumers whose contracts it may break.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waive: Vec<String>,
    /// The present or last stage of its rollout, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<u32>,
    /// The progress, once its rollout has started. Absent in lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<Box<crate::RolloutBody>>,
    /// The guard, once a request whose plan has `guard_seconds` is applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guard: Option<crate::GuardBody>,
    /// The diffs. While it can be applied, those of the effective documents in every environment that it reaches;
    /// otherwise those of the layers that it writes. A policy or a setting appears as a document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effects: Option<Vec<EffectBody>>,
    /// The discussion, the oldest first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comments: Option<Vec<CommentBody>>,
    /// What must hold for an open request to be applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checks: Option<Vec<ChangeCheckBody>>,
    /// What the caller may do now: `approve`, `apply`, `comment`, `reject`, `withdraw`, `pause`, `resume`, `advance`,
    /// `abort`, `undo`, `retry`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actions: Option<Vec<String>>,
}

/// The change that has made a change request stale.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct OvertakingChangeBody {
    /// `edit`, `kill`, `rollback` or `emergency`; `failed` for an earlier request that it was built on; `repeated` for
    /// a stopped request with the same values. Later releases may add kinds.
    pub kind: String,
    /// The environment of the config.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The JSON Pointer of the value that both concern; empty for the whole config.
    pub pointer: String,
    /// The author of that change, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_by: Option<String>,
    /// Its change request, if it had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_request: Option<u64>,
    /// The version that it made, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// All of this as a sentence, without its full stop. It has `created_by` as it is, not its name.
    pub detail: String,
}

/// A temporary change that is in force.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct TemporaryChangeBody {
    /// Its author.
    pub created_by: String,
    /// Its change request, if it had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_request: Option<u64>,
    /// Its values that nobody has written since.
    pub values: Vec<TemporaryValueBody>,
}

/// A value that returns to what it was.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct TemporaryValueBody {
    /// The environment whose own layer has it.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// Its JSON Pointer; empty for the whole config. The kill of a flag is `/killed`.
    pub pointer: String,
}

/// One thing that a change request changes.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ChangeTargetBody {
    /// `config`, `schema`, `environment`, `policy` or `project`.
    pub kind: String,
    /// The environment of a config or a policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// The config key, or the name of the schema, the environment or the project.
    pub name: String,
}

/// The approval of one user.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ApprovalBody {
    /// The user, as `user:<id>`.
    pub created_by: String,
    /// When it was given.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
}

/// One comment of a discussion.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct CommentBody {
    /// The text, without markup.
    pub text: String,
    /// The actor; `system` reports why a scheduled request was not applied.
    pub created_by: String,
    /// When it was written.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
}

/// One condition for applying a change request.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ChangeCheckBody {
    /// `current`, `valid`, `approvals`, `freeze`, `window`, `plan` or `confirmation`. Later releases may add checks.
    pub name: String,
    /// Whether the condition holds now.
    pub passed: bool,
    /// The result as a sentence.
    pub detail: String,
    /// For `valid`: the refusal that applying would get.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Box<ProblemBody>>,
}

/// How a version passed the policies: by a change request, as an emergency change, or without stages.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ReviewBody {
    /// The id of the change request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_request: Option<u64>,
    /// The users who approved it, as `user:<id>`.
    pub approved_by: Vec<String>,
    /// The reason of the emergency change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emergency: Option<String>,
    /// `kill` or `rollback`, if an automatic policy has let the change pass without its stages for that reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without_stages: Option<String>,
    /// The assistant whose proposal the author has confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub assistant: Option<AssistantBody>,
}

/// The assistant that has proposed a change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct AssistantBody {
    /// Its API key, as `api-key:<id>`.
    pub actor: String,
    /// The name that this key had.
    pub name: String,
}
