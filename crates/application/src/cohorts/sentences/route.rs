//! What has happened to a broken route. Its name is an application's own text.

use crate::fleet::{route_past, route_run};
use domain::{FailedRoute, RouteName};

/// Every text that names a route has these words, and nothing else that Guardian writes into an alert has them.
const PAST_MARK: &str = ". Before, ";

/// Such as "POST /checkout failed 14 times in a row with the change. Before, 2 of 1,830 calls failed".
pub(super) fn broken_route(failed: &FailedRoute) -> String {
    format!("{} with the change. {}", route_run(failed, true), route_past(failed))
}

pub(crate) fn names_route(text: &str) -> bool {
    text.contains(PAST_MARK)
}

/// The message of an alert for someone who may not know its route; `None` if it names none. In each, the route comes
/// after the first colon.
pub(crate) fn without_route(message: &str) -> Option<String> {
    let (start, _) = message.split_once(": ").filter(|(_, rest)| names_route(rest))?;
    Some(format!("{start}; only those who may read its configs see the route"))
}

/// The option that lets the change pass. If all requests are affected, ignoring `*` would only blame the next route.
pub(super) fn intent_option(failed: &FailedRoute) -> String {
    if failed.route.name.is_all_requests() && failed.route.variant.is_none() {
        format!("--ignore {}", failed.kind.measure().name())
    } else {
        ignore_option(&failed.route.name)
    }
}

/// The option as a POSIX shell needs it.
pub(super) fn ignore_option(name: &RouteName) -> String {
    format!("--ignore-route '{}'", name.as_str().replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{ConfigKey, EventCounts, RouteId, RouteVariant, RunKind};

    fn failed(name: &str, kind: RunKind) -> FailedRoute {
        let route = RouteId { name: RouteName::parse(name).expect("a name"), variant: None };
        FailedRoute { route, kind, results: 14, earlier: EventCounts { total: 1830, bad: 2 } }
    }

    #[test]
    fn a_broken_route_is_told_with_its_past() {
        assert_eq!(
            broken_route(&failed("POST /checkout", RunKind::Failure)),
            "POST /checkout failed 14 times in a row with the change. Before, 2 of 1,830 calls failed"
        );
        assert_eq!(
            route_run(&failed("*", RunKind::Redirect), true),
            "requests were redirected 14 times in a row"
        );
    }

    #[test]
    fn a_variant_is_named_only_where_its_flag_may_be() {
        let mut failed = failed("GET /", RunKind::Failure);
        failed.route.variant = RouteVariant::new(ConfigKey::parse("web.cart").expect("a key"), "on").ok();
        assert_eq!(
            route_run(&failed, true),
            "GET / with the variant on of web.cart failed 14 times in a row"
        );
        assert_eq!(route_run(&failed, false), "GET / with one variant of a flag failed 14 times in a row");
    }

    #[test]
    fn a_route_can_be_withheld_from_a_message() {
        let message =
            format!("change request 7 was undone: {}", broken_route(&failed("GET /a: b", RunKind::Failure)));
        let expected = "change request 7 was undone; only those who may read its configs see the route";
        assert_eq!(without_route(&message).as_deref(), Some(expected));
        assert_eq!(without_route("change request 7 was undone: 1 instance went silent: web-1"), None);
    }

    #[test]
    fn harm_to_all_requests_is_allowed_by_its_measure() {
        assert_eq!(intent_option(&failed("*", RunKind::Redirect)), "--ignore 4xx");
        assert_eq!(intent_option(&failed("GET /", RunKind::Redirect)), "--ignore-route 'GET /'");
    }

    #[test]
    fn a_shell_reads_the_option_as_the_name() {
        let name = RouteName::parse("GET /it's/$(id)/`id`;*").expect("a name");
        let script = format!("printf '%s\\n' {}", ignore_option(&name));
        let output = std::process::Command::new("sh").args(["-c", &script]).output().expect("a shell");
        assert_eq!(String::from_utf8_lossy(&output.stdout), format!("--ignore-route\n{name}\n"));
    }
}
