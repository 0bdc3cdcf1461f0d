//! The problems of secret values.

use super::{Code, Problem};
use application::SecretError;

pub(super) fn refused(error: &SecretError) -> Problem {
    let problem = |code| Problem::new(code, error.to_string());
    match error {
        SecretError::RevealRequired(id) => problem(Code::RevealRequired).with("key", id.key.as_str()),
        SecretError::NotInherited { config, environment } => problem(Code::SecretNotInherited)
            .with("key", config.key.as_str())
            .with("environment", environment.as_str()),
        SecretError::Invalid { pointer, .. } => {
            problem(Code::InvalidSecret).with("pointer", pointer.as_str())
        }
        SecretError::CannotUnseal { pointer, .. } => {
            problem(Code::InvalidSecret).with("pointer", pointer.as_str()).with("case", "cannot_unseal")
        }
        SecretError::Newer { config, .. } => problem(Code::NewerSecret).with_config(config),
        SecretError::Omitted { config, pointer } => {
            problem(Code::SecretOmitted).with_config(config).with("pointer", pointer.as_deref())
        }
        SecretError::NotConfigured => problem(Code::SecretsNotConfigured),
        SecretError::KeyUnavailable(_) => problem(Code::SecretKeyUnavailable),
        SecretError::SeedChangeRefused(_) => problem(Code::SeedChangeRefused),
        SecretError::Lost(id) => problem(Code::SecretLost).with("key", id.key.as_str()),
    }
}
