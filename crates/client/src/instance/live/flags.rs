//! The evaluation of flags, with the server's own evaluator. The direct calls and the provider for OpenFeature share it.

use super::Guardian;
use super::flag_table::{FlagEntry, FlagTable};
use crate::instance::evaluations::note_variant;
use crate::instance::lock::locked;
use flag_rules::{Flag, FlagContext, FlagResult};
use serde::de::DeserializeOwned;
use std::borrow::Borrow;
use std::time::{SystemTime, UNIX_EPOCH};

/// Evaluates the flags that a [`Guardian`] runs, so that they need no request, survive an outage and take part in
/// rollouts. A call never waits, and threads do not contend.
///
/// The answers are those of the server. A config that is no flag is a static flag whose value is its document. Flags
/// stay current while the application refuses another config. Each evaluation counts in the signal `flags`. One that
/// fails returns the default, and is logged once for its key and cause. A request or a job that evaluates a changed flag on
/// its own task is also counted under the variant.
#[derive(Clone, Debug)]
pub struct GuardianFlags {
    pub(super) guardian: Guardian,
}

/// Why an evaluation has failed.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum FlagErrorKind {
    NotFound,
    Unparsed,
    InvalidContext,
    TypeMismatch,
    /// The cause may quote the context.
    Rule,
    Withheld,
}

#[derive(Debug)]
pub(super) struct FlagError {
    pub(super) kind: FlagErrorKind,
    pub(super) cause: String,
}

/// A result of a flag, with the JSON text of its metadata.
pub(super) type DescribedResult<'f> = (FlagResult<'f>, &'f str);

impl GuardianFlags {
    pub(super) fn new(guardian: &Guardian) -> Self {
        let is_first = guardian.core.signals.flag_use().note_provider();
        let instance = is_first.then(|| locked(&guardian.core.fleet).instance.upgrade()).flatten();
        if let Some(instance) = instance
            && !instance.ledger.borrow().usage.provided.is_empty()
        {
            instance.reporter.repeat();
        }
        Self { guardian: guardian.clone() }
    }

    /// Whether a boolean flag is on for a user. It is off if it is missing or disabled, or if its rule fails.
    pub fn is_on(&self, key: &str, context: &FlagContext) -> bool {
        self.direct(key, context, false, |text| match text {
            "true" => Some(true),
            "false" => Some(false),
            other => serde_json::from_str(other).ok(),
        })
    }

    /// The value of a flag for a user. It is `fallback` if the flag is missing or disabled, if its rule fails, or if the
    /// value is no `T`.
    pub fn value<T: DeserializeOwned>(&self, key: &str, context: &FlagContext, fallback: T) -> T {
        self.direct(key, context, fallback, |text| serde_json::from_str(text).ok())
    }

    fn direct<T>(
        &self,
        key: &str,
        context: &FlagContext,
        fallback: T,
        read: impl Fn(&str) -> Option<T>,
    ) -> T {
        let value = |(result, _): DescribedResult<'_>| {
            result.served.map_or(Some(None), |_| read(result.value).map(Some))
        };
        match self.evaluate(key, |_| context, value) {
            Ok(value) => value.unwrap_or(fallback),
            Err(error) => {
                self.warn(key, &error);
                fallback
            }
        }
    }

    /// Every evaluation passes through here, so this is the only place that records one. `convert` returns `None` if the
    /// value has another type.
    pub(super) fn evaluate<C: Borrow<FlagContext>, T>(
        &self,
        key: &str,
        context: impl FnOnce(&Flag) -> C,
        convert: impl FnOnce(DescribedResult<'_>) -> Option<T>,
    ) -> Result<T, FlagError> {
        let signals = &self.guardian.core.signals;
        let flag_use = signals.flag_use();
        let table = self.guardian.core.flags.current();
        let Some(entry) = table.entries.get(key) else {
            flag_use.note_missing(key);
            flag_use.count(false);
            return Err(missing(key, &table));
        };
        entry.mark.get_or_init(|| flag_use.mark_of(key)).set();

        let outcome = choose(key, entry, context).and_then(|(result, metadata)| {
            let mismatch = || FlagError::new(FlagErrorKind::TypeMismatch, "the value has another type");
            let value = convert((result, metadata)).ok_or_else(mismatch)?;
            if result.served.is_some() {
                note_variant(signals.routes(), key, result.variant);
            }
            Ok(value)
        });
        flag_use.count(outcome.is_ok());
        outcome
    }

    #[cold]
    fn warn(&self, key: &str, FlagError { kind, cause }: &FlagError) {
        let signals = &self.guardian.core.signals;
        if signals.flag_use().is_new_failure(key, *kind as u8) {
            let cause = if *kind == FlagErrorKind::Rule {
                "its rule has failed; try `guardian flag evaluate`"
            } else {
                cause
            };
            signals.notify(&format!("the flag {key:?} gets the default of the application: {cause}"));
        }
    }
}

impl FlagError {
    #[cold]
    fn new(kind: FlagErrorKind, cause: &str) -> Self {
        Self { kind, cause: cause.to_owned() }
    }
}

fn choose<'f, C: Borrow<FlagContext>>(
    key: &str,
    entry: &'f FlagEntry,
    context: impl FnOnce(&Flag) -> C,
) -> Result<DescribedResult<'f>, FlagError> {
    let document = &entry.document;
    if !document.is_flag {
        return Ok((FlagResult::of_document(document.as_str()), "{}"));
    }

    let unparsed = || FlagError::new(FlagErrorKind::Unparsed, "this release cannot parse the flag");
    let flag = entry.rules().ok_or_else(unparsed)?;
    let context = context(flag);

    // Reading the clock takes longer than most rules.
    let now = flag.reads_time().then(|| SystemTime::now().duration_since(UNIX_EPOCH).ok()).flatten();
    let result = flag.evaluate(key, context.borrow(), now.map_or(0, |now| now.as_secs().cast_signed()));
    result.map(|result| (result, flag.metadata())).map_err(|failure| {
        if context.borrow().fault().is_some_and(|fault| fault == failure.message) {
            return FlagError::new(FlagErrorKind::InvalidContext, &failure.message);
        }
        // The evaluator's words may quote the rule.
        let cause = if document.secrets().is_empty() { &failure.message } else { "the rule has failed" };
        FlagError::new(FlagErrorKind::Rule, cause)
    })
}

fn missing(key: &str, table: &FlagTable) -> FlagError {
    match table.withheld.get(key) {
        Some(cause) => FlagError::new(FlagErrorKind::Withheld, cause),
        None => FlagError::new(FlagErrorKind::NotFound, "there is no such flag in the selection"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Error, FakeGuardian};
    use serde_json::{Value, json};

    fn flag(on: &Value, off: &Value) -> Value {
        let targeting = json!({"if": [{"==": [{"var": "plan"}, "pro"]}, "on"]});
        json!({"state": "ENABLED", "variants": {"on": on, "off": off}, "defaultVariant": "off", "targeting": targeting})
    }

    #[tokio::test]
    async fn a_value_has_the_type_of_its_fallback_and_follows_its_flag() -> Result<(), Error> {
        let fake = FakeGuardian::new([("size", flag(&json!(20), &json!(5)))])?;
        let flags = fake.guardian().flags();
        let pro = FlagContext::new("ann").with("plan", "pro");
        assert_eq!([flags.value("size", &pro, 1), flags.value("size", &FlagContext::default(), 1)], [20, 5]);
        assert_eq!(flags.value("size", &pro, "none".to_owned()), "none");
        assert_eq!(flags.value("size", &pro.clone().with("targetingKey", 7), 1), 20);

        fake.set("size", flag(&json!(30), &json!(5))).await?;
        assert_eq!(flags.value("size", &pro, 1), 30);
        Ok(())
    }

    #[tokio::test]
    async fn the_evaluations_of_threads_that_have_ended_stay_counted() -> Result<(), Error> {
        let guardian = FakeGuardian::new([("cart", flag(&json!(true), &json!(false)))])?.guardian();
        let (flags, pro) = (guardian.flags(), FlagContext::new("ann").with("plan", "pro"));
        for _ in 0..3 {
            std::thread::scope(|scope| {
                for _ in 0..4 {
                    scope.spawn(|| {
                        assert!((0..1000).all(|_| flags.is_on("cart", &pro)) && !flags.is_on("typo", &pro));
                    });
                }
            });
        }

        let counts = &guardian.core.signals.read().signals["flags"];
        assert_eq!((counts.total, counts.bad), (12_012, 12));
        let flag_use = guardian.core.signals.flag_use();
        assert_eq!([flag_use.take_evaluated(), flag_use.take_evaluated()], [vec!["cart".to_owned()], vec![]]);
        flags.is_on("cart", &pro);
        assert_eq!(flag_use.take_evaluated(), ["cart"]);
        Ok(())
    }
}
