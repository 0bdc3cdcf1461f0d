//! Ties the evaluation of a flag to the request or the job in which it happens. A spawned task belongs to neither.

use super::lock::locked;
use super::routes::{CallTarget, EvaluatedFlag, FinishedCall, RouteCounter};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

tokio::task_local! {
    static CURRENT: Arc<EvaluationList>;
}

/// The watched flags that a call has evaluated. It is `None` while no flag is watched.
#[derive(Debug)]
pub(super) struct CallEvaluations(Option<Arc<EvaluationList>>);

#[derive(Debug)]
struct EvaluationList {
    flags: Mutex<Vec<EvaluatedFlag>>,
    /// That of the request or the job inside of which this job runs.
    #[cfg(feature = "flags")]
    outer: Option<Arc<Self>>,
}

impl CallEvaluations {
    pub(super) fn new(routes: &RouteCounter) -> Self {
        Self(routes.may_watch_flags().then(|| {
            Arc::new(EvaluationList {
                flags: Mutex::default(),
                #[cfg(feature = "flags")]
                outer: CURRENT.try_with(Arc::clone).ok(),
            })
        }))
    }

    /// Collects the evaluations of a function.
    pub(super) fn within<T>(&self, function: impl FnOnce() -> T) -> T {
        match &self.0 {
            Some(list) => CURRENT.sync_scope(list.clone(), function),
            None => function(),
        }
    }

    /// Counts the result of the call under its route, and under these variants.
    pub(super) fn record(
        &self,
        routes: &RouteCounter,
        target: CallTarget<'_>,
        status: u16,
        took: Option<Duration>,
    ) {
        let flags = self.0.as_ref().map_or_default(|list| std::mem::take(&mut *locked(&list.flags)));
        routes.with(|table, now| table.record(FinishedCall { target, status, took, flags: &flags }, now));
    }
}

/// Adds an evaluation to the calls that are being polled, if its flag is watched.
#[cfg(feature = "flags")]
#[inline]
pub(super) fn note_variant(routes: &RouteCounter, key: &str, variant: &str) {
    if routes.may_watch_flags() && routes.may_watch(key) {
        // Outside of a call, there is nothing to count.
        let _ = CURRENT.try_with(|current| note_in_calls(current, routes, key, variant));
    }
}

#[cfg(feature = "flags")]
fn note_in_calls(current: &Arc<EvaluationList>, routes: &RouteCounter, key: &str, variant: &str) {
    const FLAGS_MAX: usize = 4;
    let has_room =
        |flags: &[EvaluatedFlag]| flags.len() < FLAGS_MAX && flags.iter().all(|flag| flag.key != key);
    let lists = || std::iter::successors(Some(current), |list| list.outer.as_ref());

    // All calls share the lock of the routes, so only a call's first evaluation of a flag takes it.
    if !lists().any(|list| has_room(&locked(&list.flags)))
        || !routes.with(|table, now| table.is_watched(key, now))
    {
        return;
    }
    for list in lists() {
        let mut flags = locked(&list.flags);
        if has_room(&flags) {
            flags.push(EvaluatedFlag { key: key.to_owned(), variant: variant.to_owned() });
        }
    }
}
