//! When a route counts as broken.
//!
//! A model with 30 routes and one to three instances at two requests a second stopped every change after which a route
//! with 4 % of the requests always failed. It aborted at most 0.1 % of the harmless ones, also beside outages of a minute.

use std::time::Duration;

/// With fewer earlier results, as after a deploy, nobody knows whether the route worked.
pub(crate) const PAST_RESULTS_MIN: u64 = 5;

/// Less likely runs hold the stage, which costs only time.
pub(crate) const SUSPICION_CHANCE: f64 = 0.02;
/// A route that is rarely called may never settle the suspicion.
pub(crate) const HOLD_TIME_MAX: Duration = Duration::from_mins(3);

/// Many routes are judged again and again, so a much smaller chance is needed to abort.
pub(crate) const ABORT_CHANCE: f64 = 1e-5;
pub(crate) const ABORT_RESULTS_MIN: u64 = 5;
/// Results are not independent while a dependency is out. Such an outage often ends within a minute.
pub(crate) const ABORT_RUN_TIME: Duration = Duration::from_secs(90);
/// A caller that is refused and retries makes a run on a quiet route. So others must be missing their responses.
pub(crate) const MISSING_RESPONSES_MIN: f64 = 8.0;

/// Instances stop listing older runs unasked. If the nodes went on asking, a removed route would be reported for ever.
pub(crate) const ASKED_RUN_AGE_MAX: Duration = Duration::from_mins(30);
/// A rarely called route may begin its run long after the change that has removed it.
pub(crate) const INTENT_LASTS: Duration = Duration::from_mins(15);
