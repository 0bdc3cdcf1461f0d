//! The provider for OpenFeature. It only converts the contexts, the values and the errors of [`GuardianFlags`].

mod context;
#[cfg(test)]
mod tests;
mod variants;

use super::flags::{DescribedResult, FlagError, FlagErrorKind};
use super::{Guardian, GuardianFlags};
use crate::instance::lock::locked;
use flag_rules::FlagReason;
use open_feature::provider::{FeatureProvider, ProviderMetadata, ProviderStatus, ResolutionDetails};
use open_feature::{
    EvaluationContext, EvaluationError, EvaluationErrorCode, EvaluationReason, EvaluationResult, StructValue,
    async_trait,
};

/// Gives the flags of a [`Guardian`] to OpenFeature, with the answers of [`GuardianFlags`]. It needs the feature
/// `open-feature`.
///
/// OpenFeature for Rust gives a provider no default value. So a disabled flag is an error with the code
/// `General("DISABLED")`, and one that lacks the default variant that it would serve has `General("DEFAULT")`. Neither
/// is a bad event.
///
/// Keep a clone to ask for its [status](FeatureProvider::status), which is `STALE` in an outage.
#[derive(Clone, Debug)]
pub struct GuardianProvider {
    flags: GuardianFlags,
    metadata: ProviderMetadata,
}

/// Converts the JSON text of a variant; `None` if it has another type.
type VariantReader<T> = fn(&str) -> Option<T>;

impl GuardianProvider {
    /// A provider for the flags in the selection of the client.
    pub fn new(guardian: &Guardian) -> Self {
        Self { flags: guardian.flags(), metadata: ProviderMetadata::new("guardian") }
    }

    fn resolve<T>(
        &self,
        key: &str,
        context: &EvaluationContext,
        read: VariantReader<T>,
    ) -> EvaluationResult<ResolutionDetails<T>> {
        let evaluated = self.flags.evaluate(
            key,
            |flag| context::for_rules(context, flag),
            |result| details(key, result, read),
        );
        evaluated.unwrap_or_else(|FlagError { kind, cause }| {
            let code = match kind {
                FlagErrorKind::NotFound => EvaluationErrorCode::FlagNotFound,
                FlagErrorKind::Unparsed => EvaluationErrorCode::ParseError,
                FlagErrorKind::InvalidContext => EvaluationErrorCode::InvalidContext,
                FlagErrorKind::TypeMismatch => EvaluationErrorCode::TypeMismatch,
                FlagErrorKind::Rule | FlagErrorKind::Withheld => {
                    EvaluationErrorCode::General("GENERAL".to_owned())
                }
            };
            Err(failure(code, key, &cause))
        })
    }
}

#[async_trait]
impl FeatureProvider for GuardianProvider {
    fn metadata(&self) -> &ProviderMetadata {
        &self.metadata
    }

    fn status(&self) -> ProviderStatus {
        let is_stale = locked(&self.flags.guardian.core.fleet).is_stale();
        if is_stale { ProviderStatus::STALE } else { ProviderStatus::Ready }
    }

    async fn resolve_bool_value(
        &self,
        key: &str,
        context: &EvaluationContext,
    ) -> EvaluationResult<ResolutionDetails<bool>> {
        self.resolve(key, context, variants::scalar)
    }

    async fn resolve_int_value(
        &self,
        key: &str,
        context: &EvaluationContext,
    ) -> EvaluationResult<ResolutionDetails<i64>> {
        self.resolve(key, context, variants::scalar)
    }

    async fn resolve_float_value(
        &self,
        key: &str,
        context: &EvaluationContext,
    ) -> EvaluationResult<ResolutionDetails<f64>> {
        self.resolve(key, context, variants::scalar)
    }

    async fn resolve_string_value(
        &self,
        key: &str,
        context: &EvaluationContext,
    ) -> EvaluationResult<ResolutionDetails<String>> {
        self.resolve(key, context, variants::string)
    }

    async fn resolve_struct_value(
        &self,
        key: &str,
        context: &EvaluationContext,
    ) -> EvaluationResult<ResolutionDetails<StructValue>> {
        self.resolve(key, context, variants::object)
    }
}

/// `None` if the value has another type.
fn details<T>(
    key: &str,
    (result, metadata): DescribedResult<'_>,
    read: VariantReader<T>,
) -> Option<EvaluationResult<ResolutionDetails<T>>> {
    let reason = match result.reason {
        FlagReason::Static => EvaluationReason::Static,
        FlagReason::Default => EvaluationReason::Default,
        FlagReason::TargetingMatch => EvaluationReason::TargetingMatch,
        FlagReason::Disabled => EvaluationReason::Disabled,
    };
    if result.served.is_none() {
        let code = EvaluationErrorCode::General(reason.to_string());
        return Some(Err(failure(code, key, "the default of the application applies")));
    }

    Some(Ok(ResolutionDetails {
        value: read(result.value)?,
        variant: Some(result.variant.to_owned()),
        reason: Some(reason),
        flag_metadata: Some(variants::metadata(metadata)),
    }))
}

fn failure(code: EvaluationErrorCode, key: &str, cause: &str) -> EvaluationError {
    EvaluationError { code, message: Some(format!("{key}: {cause}")) }
}
