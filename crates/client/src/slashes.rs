//! Detects proxies that decode the `%2F` in a path. Behind such a proxy, the key `web/content` becomes the document of
//! the key `web`, and most other keys with a slash become a path without a route.
//!
//! The evidence is a probe: a request that has no route as it is sent, and has the wrong method once it is decoded. It
//! needs no permission and changes nothing.

use crate::answer::ApiResponse;
use crate::disposition::{AttemptFailure, Disposition};
use crate::nodes::{Extra, Nodes};
use crate::request::Request;
use guardian_api::Code;
use parking_lot::Mutex;
use reqwest::Method;
use std::time::Duration;
use tokio::time::Instant;

const PROBE: &str = "/api/v1/projects/probe/environments%2Fprobe%2Frollback";
/// The segments that follow the key in the routes below a config.
const BELOW_CONFIG: [&str; 7] = ["blame", "content", "contracts", "diff", "history", "rollback", "used-by"];
/// Time for which a passed probe is not repeated.
const PASSED_FOR: Duration = Duration::from_mins(1);

/// The endpoint that last passed the probe, and when.
#[derive(Debug, Default)]
pub(crate) struct SlashCheck(Mutex<Option<(usize, Instant)>>);

impl SlashCheck {
    /// Sends the probe, if a decoded request could reach another resource. The request must not be sent after a failure.
    pub(crate) async fn before(
        &self,
        nodes: &Nodes,
        request: &Request,
        extra: Extra<'_>,
    ) -> Result<(), AttemptFailure> {
        if is_ambiguous(request.path()) { Box::pin(self.probe(nodes, extra)).await } else { Ok(()) }
    }

    /// Replaces the failure of a request with its cause, if a proxy has decoded the path.
    pub(crate) async fn explain(
        &self,
        nodes: &Nodes,
        request: &Request,
        extra: Extra<'_>,
        failure: AttemptFailure,
    ) -> AttemptFailure {
        if matches!(failure.code(), Some(Code::RouteNotFound | Code::MethodNotAllowed))
            && has_encoded_slash(request.path())
            && let Err(cause @ AttemptFailure::DecodedSlash { .. }) = Box::pin(self.probe(nodes, extra)).await
        {
            return cause;
        }
        failure
    }

    async fn probe(&self, nodes: &Nodes, extra: Extra<'_>) -> Result<(), AttemptFailure> {
        let (at, _) = nodes.endpoints.current();
        let passed = *self.0.lock();
        if passed.is_some_and(|(endpoint, when)| endpoint == at && when.elapsed() < PASSED_FOR) {
            return Ok(());
        }
        let request = Request::new(Method::GET, PROBE.to_owned());
        let Err(failure) = nodes.attempt(&request, extra, &ApiResponse::read).await else { return Ok(()) };
        match (failure.code(), failure) {
            (Some(Code::RouteNotFound), _) => {
                *self.0.lock() = Some((at, Instant::now()));
                Ok(())
            }
            (Some(Code::MethodNotAllowed), AttemptFailure::Refused { proxy, .. }) => {
                Err(AttemptFailure::DecodedSlash { proxy })
            }
            // The probe cannot get through, for example because a proxy lets only some paths pass.
            (_, failure) if failure.disposition() == Disposition::Final => Ok(()),
            (_, failure) => Err(failure),
        }
    }
}

pub(crate) fn has_encoded_slash(path: &str) -> bool {
    path.contains("%2F") || path.contains("%2f")
}

/// Whether the path could have a route if its slashes were decoded. Most keys with slashes have none, and need no probe.
fn is_ambiguous(path: &str) -> bool {
    if !has_encoded_slash(path) {
        return false;
    }
    let path = path.replace("%2f", "%2F");
    let Some((environment, rest)) = path.split_once("/configs/") else { return true };
    let (key, below) = rest.split_once('/').unwrap_or((rest, ""));
    has_encoded_slash(environment)
        || has_encoded_slash(below)
        || key.split("%2F").nth(1).is_some_and(|second| BELOW_CONFIG.contains(&second))
        // Proxies also resolve `..` and merge slashes.
        || key.split("%2F").any(|part| matches!(part, "" | "." | ".."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::operation::path;

    fn of_key(key: &str) -> bool {
        is_ambiguous(&path(&["projects", "p", "environments", "e", "configs", key]))
    }

    #[test]
    fn keys_that_would_reach_another_resource_are_probed() {
        for key in ["a/../b", "/a", "a/", "./a", "web/history/1"] {
            assert!(of_key(key), "{key}");
        }
        for key in ["web", "content", "team/web", "team/web/content", "a/b..c"] {
            assert!(!of_key(key), "{key}");
        }
        assert!(is_ambiguous(&path(&["projects", "p", "environments", "e/configs/web"])));
    }

    #[test]
    fn every_route_below_a_config_is_known() {
        let contract = concat!(env!("CARGO_MANIFEST_DIR"), "/../../openapi.yaml");
        let contract = std::fs::read_to_string(contract).expect("openapi.yaml can be read");
        let routes = contract.lines().filter(|line| line.starts_with("  /api/"));
        let below: Vec<_> = routes.filter_map(|line| line.split_once("/{key}/")).collect();
        assert!(below.len() >= BELOW_CONFIG.len(), "{below:?}");
        for (_, route) in below {
            assert!(of_key(&format!("web/{}", route.trim_end_matches(':'))), "{route}");
        }
    }
}
