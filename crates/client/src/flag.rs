//! Feature flags, evaluated by the server over OFREP, the remote evaluation protocol of `OpenFeature`.

use crate::answer::ApiResponse;
use guardian_api::{Code, Document, ProblemBody, ProblemCode};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// The name of the built-in schema. A config that is bound to it is a feature flag.
pub const FLAG_SCHEMA: &str = "guardian.flag";

/// The result of [`EnvironmentClient::evaluate_flag`](crate::EnvironmentClient::evaluate_flag).
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[non_exhaustive]
pub struct FlagEvaluation {
    pub key: String,
    /// The value of the variant. `None` if the flag is disabled, or lacks the default variant that it would serve: the
    /// application then uses its own default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<Document>,
    /// The name of the variant; empty if there is no value.
    #[serde(default)]
    pub variant: String,
    /// Why this is the result: `STATIC`, `DEFAULT`, `TARGETING_MATCH` or `DISABLED`. Later releases may add reasons.
    pub reason: String,
    /// Strings, numbers and booleans that describe the flag.
    #[serde(default)]
    pub metadata: Map<String, Value>,
}

/// The body of an evaluation.
#[derive(Serialize)]
pub(crate) struct EvaluationRequest {
    pub(crate) context: Document,
}

/// An error of OFREP.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct EvaluationRefusal {
    error_code: String,
    error_details: String,
    /// The code that the native API would give. It is absent if the rule or the context is at fault.
    code: Option<ProblemCode>,
}

/// An error of OFREP as the problem of the native API, so that it is retried and reported in the same way.
pub(crate) fn problem(answer: &ApiResponse, request_id: &str) -> Option<ProblemBody> {
    let refusal: EvaluationRefusal = serde_json::from_slice(&answer.body).ok()?;
    let code = refusal.code.unwrap_or(ProblemCode::Known(match answer.status {
        404 => Code::ConfigNotFound,
        500.. => Code::Internal,
        _ => Code::InvalidBody,
    }));
    // OFREP has fewer statuses: its 404 is only for a missing flag.
    let (title, status) = match code {
        ProblemCode::Known(code) => (code.title(), code.status()),
        ProblemCode::Unknown(_) => ("Evaluation failed", answer.status),
    };
    let problem = json!({
        "type": format!("/problems/{}", code.as_str()),
        "title": title,
        "status": status,
        "detail": refusal.error_details,
        "instance": request_id,
        "code": code,
        "errorCode": refusal.error_code,
    });
    serde_json::from_value(problem).ok()
}
