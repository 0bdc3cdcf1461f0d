//! Routes in sentences. Their names are an application's own text.

use domain::RouteName;

/// Every text that names a route has one of these, and nothing else that Guardian writes into an alert has them.
pub(super) const ROUTE_MARK: &str = ". That was in group ";
const PAST_MARK: &str = ". Before, ";

pub(crate) fn names_route(text: &str) -> bool {
    text.contains(ROUTE_MARK) || text.contains(PAST_MARK)
}

/// The message of an alert for someone who may not know its route; `None` if it names none. In each, the route comes
/// after the first colon.
pub(crate) fn without_route(message: &str) -> Option<String> {
    let (start, _) = message.split_once(": ").filter(|(_, rest)| names_route(rest))?;
    Some(format!("{start}; only those who may read its configs see the route"))
}

/// The option as a POSIX shell needs it.
pub(super) fn ignore_option(name: &RouteName) -> String {
    format!("--ignore-route '{}'", name.as_str().replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_the_option_as_the_name() {
        let name = RouteName::parse("GET /it's/$(id)/`id`;*").expect("a name");
        let script = format!("printf '%s\\n' {}", ignore_option(&name));
        let output = std::process::Command::new("sh").args(["-c", &script]).output().expect("a shell");
        assert_eq!(String::from_utf8_lossy(&output.stdout), format!("--ignore-route\n{name}\n"));
    }
}
