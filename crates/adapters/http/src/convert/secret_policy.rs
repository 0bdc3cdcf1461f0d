//! Bodies of the maximum age of secret values.

use super::project::{DAY_MS, days_ms};
use crate::problem::Problem;
use crate::times::rfc3339;
use application::SecretPolicy;
use guardian_api::{OverdueSecretBody, SecretPolicyBody, SecretPolicyChange};

pub(crate) fn max_age_ms(body: &SecretPolicyChange) -> Result<Option<i64>, Problem> {
    body.max_age_days.map(|days| days_ms("max_age_days", days)).transpose()
}

pub(crate) fn secret_policy_body(policy: SecretPolicy) -> SecretPolicyBody {
    let overdue = policy.overdue.into_iter().map(|secret| OverdueSecretBody {
        environment: secret.id.environment.to_string(),
        key: secret.id.key.to_string(),
        pointer: secret.pointer,
        written_at: rfc3339(secret.written_at),
    });
    SecretPolicyBody {
        max_age_days: policy.max_age_ms.map(|ms| (ms / DAY_MS).unsigned_abs()),
        overdue: overdue.collect(),
    }
}
