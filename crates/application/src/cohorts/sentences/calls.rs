//! What the comparison of calls has found.

use super::route::{ROUTE_MARK, ignore_option};
use crate::fleet::{grouped, route_subject};
use domain::EventCounts;
use rollout_rules::{CallKind, CallSubject, ComparedCalls, LOGS_SIGNAL, StoppedJob};

/// Such as "POST /checkout failed 31 of 64 calls with the change, and 1 of 70 without it".
pub(crate) fn compared(calls: &ComparedCalls) -> String {
    let is_logged = matches!(&calls.subject, CallSubject::Signal(name) if name.as_str() == LOGS_SIGNAL);
    // The total of logged errors includes seconds, and would say nothing to a reader.
    let number = |counts: EventCounts| {
        if is_logged {
            grouped(counts.bad)
        } else {
            format!("{} of {}", grouped(counts.bad), grouped(counts.total))
        }
    };

    let own = number(calls.cohort);
    let verb = match calls.kind {
        CallKind::Failure => "failed",
        CallKind::Refusal => "refused",
        CallKind::Throttling => "throttled",
        CallKind::Redirect => "redirected",
        CallKind::Slow => "was slow in",
    };
    let with_change = match &calls.subject {
        CallSubject::Signal(_) if is_logged => format!("the service logged {own} errors"),
        CallSubject::Signal(name) => format!("the signal {name} was bad in {own} events"),
        CallSubject::Route(route) if route.variant.is_some() || !route.name.is_all_requests() => {
            format!("{} {verb} {own} calls", route_subject(route, "the service", true))
        }
        CallSubject::Route(_) | CallSubject::Work(_) => format!("the service {verb} {own} calls"),
    };

    let is_variant = calls.subject.part().is_some_and(|route| route.variant.is_some());
    let reference = match (calls.control, calls.earlier) {
        (Some(control), _) if is_variant => format!(", and {} without that variant", number(control)),
        (Some(control), _) => format!(", and {} without it", number(control)),
        (None, Some(earlier)) => format!(", and {} before it", number(earlier)),
        (None, None) => String::new(),
    };
    format!("{with_change} with the change{reference}")
}

/// The same with its service group.
pub(super) fn located(calls: &ComparedCalls) -> String {
    let group = &calls.group;
    match calls.subject.part() {
        Some(_) => format!("{}{ROUTE_MARK}{group}", compared(calls)),
        None => format!("in group {group}, {}", compared(calls)),
    }
}

pub(super) fn stopped(job: &StoppedJob) -> String {
    format!(
        "{} no longer runs with the change, and still does without it{ROUTE_MARK}{}",
        job.route, job.group
    )
}

/// The option that lets the change pass. If all requests are affected, ignoring `*` would only blame the next route.
pub(super) fn intent_option(calls: &ComparedCalls) -> String {
    match calls.subject.part() {
        Some(route) => ignore_option(&route.name),
        None => format!("--ignore {}", calls.subject.measure(calls.kind).name()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::route::without_route;
    use super::*;
    use domain::{ConfigKey, LabelName, RouteId, RouteName, RouteVariant};

    fn route(name: &str, variant: Option<&str>) -> CallSubject {
        let flag = ConfigKey::parse("web.cart").expect("a key");
        let variant = variant.map(|variant| RouteVariant::new(flag, variant).expect("a variant"));
        CallSubject::Route(RouteId { name: RouteName::parse(name).expect("a name"), variant })
    }

    fn calls(subject: CallSubject, kind: CallKind) -> ComparedCalls {
        ComparedCalls {
            group: "shop".to_owned(),
            subject,
            kind,
            cohort: EventCounts { total: 64, bad: 31 },
            control: Some(EventCounts { total: 1070, bad: 1 }),
            earlier: Some(EventCounts { total: 900, bad: 0 }),
        }
    }

    #[test]
    fn a_comparison_is_one_sentence_with_both_sides() {
        let signal = |name| CallSubject::Signal(LabelName::parse(name).expect("a name"));
        let cases = [
            (
                route("POST /checkout", None),
                CallKind::Failure,
                "POST /checkout failed 31 of 64 calls with the change, and 1 of 1,070 without it",
                "--ignore-route 'POST /checkout'",
            ),
            (
                route("*", None),
                CallKind::Redirect,
                "the service redirected 31 of 64 calls with the change, and 1 of 1,070 without it",
                "--ignore 4xx",
            ),
            (
                route("GET /", Some("on")),
                CallKind::Slow,
                "GET / with the variant on of web.cart was slow in 31 of 64 calls with the change, and 1 of 1,070 without that variant",
                "--ignore-route 'GET /'",
            ),
            (
                signal("db"),
                CallKind::Failure,
                "the signal db was bad in 31 of 64 events with the change, and 1 of 1,070 without it",
                "--ignore errors",
            ),
            (
                signal("logs"),
                CallKind::Failure,
                "the service logged 31 errors with the change, and 1 without it",
                "--ignore errors",
            ),
        ];
        for (subject, kind, sentence, option) in cases {
            let calls = calls(subject, kind);
            assert_eq!((compared(&calls).as_str(), intent_option(&calls).as_str()), (sentence, option));
        }

        let alone = ComparedCalls { control: None, ..calls(CallSubject::Work(None), CallKind::Refusal) };
        assert_eq!(
            compared(&alone),
            "the service refused 31 of 64 calls with the change, and 0 of 900 before it"
        );
    }

    #[test]
    fn a_route_can_be_withheld_from_a_message() {
        let message =
            |subject| format!("change request 7 was undone: {}", located(&calls(subject, CallKind::Failure)));
        let expected = "change request 7 was undone; only those who may read its configs see the route";
        assert_eq!(without_route(&message(route("GET /a: b", None))).as_deref(), Some(expected));
        assert_eq!(without_route(&message(route("*", None))), None);
    }
}
