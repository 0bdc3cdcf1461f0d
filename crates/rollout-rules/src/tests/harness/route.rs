//! A route that is called at regular times, and what its instance reports about it.

use super::values::{Second, name};
use crate::{RoutePast, RouteReport, RouteRun};
use domain::{RouteId, RouteVariant, RunKind};

#[derive(Clone, Copy, Debug)]
pub(crate) struct FakeRoute {
    pub(crate) name: &'static str,
    /// If the calls get the variant `on` of a flag.
    pub(crate) flag: Option<&'static str>,
    pub(crate) past: RoutePast,
    /// `None` if the calls succeed.
    pub(crate) kind: Option<RunKind>,
    pub(crate) first: Second,
    pub(crate) every: Second,
    /// Later calls succeed.
    pub(crate) until: Second,
}

impl FakeRoute {
    pub(super) fn id(self) -> RouteId {
        let variant = self.flag.map(|flag| RouteVariant { flag: name(flag), name: "on".to_owned() });
        RouteId { name: name(self.name), variant }
    }

    /// `None` before its first call.
    pub(super) fn report(self, now: Second) -> Option<RouteReport> {
        let later_calls = (now >= self.first).then(|| (now - self.first) / self.every)?;
        let last = self.first + later_calls * self.every;
        let age_ms = |time: Second| (now - time).unsigned_abs() * 1000;

        let run = self.kind.filter(|_| last <= self.until).map(|kind| RouteRun {
            kind,
            results: later_calls.unsigned_abs() + 1,
            began_ms: age_ms(last.min(self.first + self.every)),
            last_ms: age_ms(last),
        });
        Some(RouteReport { route: self.id(), past: self.past, last_call_ms: age_ms(last), run })
    }
}
