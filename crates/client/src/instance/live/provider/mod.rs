//! The provider for OpenFeature. It evaluates the flags of a [`Guardian`] with the server's own evaluator.

mod context;
#[cfg(test)]
mod tests;
mod variants;

use super::Guardian;
use super::flags::{FlagEntry, FlagTable};
use crate::instance::evaluations::note_variant;
use crate::instance::lock::locked;
use flag_rules::{FlagReason, FlagResult};
use open_feature::provider::{FeatureProvider, ProviderMetadata, ProviderStatus, ResolutionDetails};
use open_feature::{
    EvaluationContext, EvaluationError, EvaluationErrorCode, EvaluationReason, EvaluationResult, StructValue,
    async_trait,
};
use std::time::{SystemTime, UNIX_EPOCH};

/// Evaluates the flags that a [`Guardian`] runs, so that they need no request, survive an outage and take part in
/// rollouts. It needs the feature `open-feature`.
///
/// The answers are those of the server. A config that is no flag is a static flag whose value is its document. Flags
/// stay current while the application refuses another config. Each evaluation counts in the signal `flags`. A
/// request or a job that evaluates a changed flag on its own task is also counted under the variant.
///
/// OpenFeature for Rust gives a provider no default value. So a disabled flag is an error with the code
/// `General("DISABLED")`, and one that lacks the default variant that it would serve has `General("DEFAULT")`. Neither
/// is a bad event.
///
/// Keep a clone to ask for its [status](FeatureProvider::status), which is `STALE` in an outage.
#[derive(Clone, Debug)]
pub struct GuardianProvider {
    guardian: Guardian,
    metadata: ProviderMetadata,
}

/// An evaluation that has not failed.
enum FlagOutcome<T> {
    Variant(ResolutionDetails<T>),
    /// The default in the application's code applies.
    NoValue(EvaluationReason),
}

/// Converts the JSON text of a variant; `None` if it has another type.
type VariantReader<T> = fn(&str) -> Option<T>;

impl GuardianProvider {
    /// A provider for the flags in the selection of the client.
    pub fn new(guardian: &Guardian) -> Self {
        guardian.core.signals.flag_use().note_provider();
        let instance = locked(&guardian.core.fleet).instance.upgrade();
        if let Some(instance) = instance
            && !instance.ledger.borrow().usage.provided.is_empty()
        {
            instance.reporter.repeat();
        }
        Self { guardian: guardian.clone(), metadata: ProviderMetadata::new("guardian") }
    }

    /// Every evaluation passes through here, so this is the only place that records one.
    fn resolve<T>(
        &self,
        key: &str,
        context: &EvaluationContext,
        read: VariantReader<T>,
    ) -> EvaluationResult<ResolutionDetails<T>> {
        let flags = self.guardian.core.flags.current();
        let entry = flags.entries.get(key);
        let outcome = match entry {
            Some(entry) => evaluate(key, entry, context, read),
            None => Err(missing(key, &flags)),
        };

        let signals = &self.guardian.core.signals;
        signals.flag_use().note_evaluation(key, entry.is_some());
        signals.observe("flags", outcome.is_ok());

        match outcome? {
            FlagOutcome::Variant(details) => {
                if let Some(variant) = &details.variant {
                    note_variant(signals.routes(), key, variant);
                }
                Ok(details)
            }
            FlagOutcome::NoValue(reason) => {
                let code = EvaluationErrorCode::General(reason.to_string());
                Err(failure(code, key, "the default of the application applies"))
            }
        }
    }
}

#[async_trait]
impl FeatureProvider for GuardianProvider {
    fn metadata(&self) -> &ProviderMetadata {
        &self.metadata
    }

    fn status(&self) -> ProviderStatus {
        let is_stale = locked(&self.guardian.core.fleet).is_stale();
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

fn evaluate<T>(
    key: &str,
    entry: &FlagEntry,
    context: &EvaluationContext,
    read: VariantReader<T>,
) -> EvaluationResult<FlagOutcome<T>> {
    let (result, metadata) = choose(key, entry, context)?;
    let reason = match result.reason {
        FlagReason::Static => EvaluationReason::Static,
        FlagReason::Default => EvaluationReason::Default,
        FlagReason::TargetingMatch => EvaluationReason::TargetingMatch,
        FlagReason::Disabled => EvaluationReason::Disabled,
    };
    if result.reason == FlagReason::Disabled || result.variant.is_empty() {
        return Ok(FlagOutcome::NoValue(reason));
    }

    let mismatch = || failure(EvaluationErrorCode::TypeMismatch, key, "the value has another type");
    Ok(FlagOutcome::Variant(ResolutionDetails {
        value: read(result.value).ok_or_else(mismatch)?,
        variant: Some(result.variant.to_owned()),
        reason: Some(reason),
        flag_metadata: Some(variants::metadata(metadata)),
    }))
}

/// The variant, and the JSON text of the metadata.
fn choose<'f>(
    key: &str,
    entry: &'f FlagEntry,
    context: &EvaluationContext,
) -> EvaluationResult<(FlagResult<'f>, &'f str)> {
    let document = &entry.document;
    if !document.is_flag {
        let result = FlagResult { variant: "static", value: document.as_str(), reason: FlagReason::Static };
        return Ok((result, "{}"));
    }

    let unparsed = || failure(EvaluationErrorCode::ParseError, key, "this release cannot parse the flag");
    let flag = entry.rules().ok_or_else(unparsed)?;
    let context = context::for_rules(context)
        .map_err(|cause| failure(EvaluationErrorCode::InvalidContext, key, &cause))?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();

    let result = flag.evaluate(key, &context, now.as_secs().cast_signed()).map_err(|error| {
        // The evaluator's words may quote the rule.
        general(key, if document.secrets().is_empty() { &error.message } else { "the rule has failed" })
    })?;
    Ok((result, flag.metadata()))
}

fn missing(key: &str, flags: &FlagTable) -> EvaluationError {
    match flags.withheld.get(key) {
        Some(cause) => general(key, cause),
        None => failure(EvaluationErrorCode::FlagNotFound, key, "there is no such flag in the selection"),
    }
}

fn general(key: &str, cause: &str) -> EvaluationError {
    failure(EvaluationErrorCode::General("GENERAL".to_owned()), key, cause)
}

fn failure(code: EvaluationErrorCode, key: &str, cause: &str) -> EvaluationError {
    EvaluationError { code, message: Some(format!("{key}: {cause}")) }
}
