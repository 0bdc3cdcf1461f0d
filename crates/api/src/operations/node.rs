//! The operations on one node that need no authentication: probes, metrics and the documentation.

use super::parameters::READY_QUERY;
use crate::operation::response::{BodyForm, BodySchema, status};
use crate::operation::{AnyBody, Handling, InCluster, operations};
use crate::{Code, Health};

const YAML: &[BodyForm] = &[BodyForm::new("application/yaml", BodySchema::AnyJson)];
const PAGE: &[BodyForm] = &[BodyForm::new("text/html", BodySchema::Text)];
const METRICS: &[BodyForm] = &[
    BodyForm::new("application/openmetrics-text", BodySchema::Text)
        .example("# TYPE guardian_raft_has_leader gauge\nguardian_raft_has_leader 1\n# EOF\n"),
    BodyForm::new("text/plain", BodySchema::Text)
        .example("# TYPE guardian_raft_has_leader gauge\nguardian_raft_has_leader 1\n"),
];

operations! {
    tag "operations";

    /// Check whether the process works
    ///
    /// Whether requests are handled and the disk responds. Does not depend on other nodes. Also at `/live`.
    GET "/livez"
    livez(InCluster) -> Health {
        is_anonymous: true,
        handling: Handling::Probe,
        responses: &[status(200, "The process works")],
        refusals: &[&[Code::NotLive]],
    }

    /// Check whether the node should receive traffic
    ///
    /// A refusal includes the `checks` and the reason, such as members that do not respond. Also at `/ready`.
    GET "/readyz"
    readyz(InCluster) -> Health {
        is_anonymous: true,
        handling: Handling::Probe,
        parameters: &[READY_QUERY],
        responses: &[status(200, "The node is ready")],
        refusals: &[&[Code::InvalidParameter, Code::NotReady]],
    }

    /// Check whether the node has started
    ///
    /// Whether this node has opened its data. Does not depend on other nodes. Also at `/health`.
    GET "/startupz"
    startupz(InCluster) -> Health {
        is_anonymous: true,
        handling: Handling::Probe,
        responses: &[status(200, "The node has started")],
        refusals: &[&[Code::NotStarted]],
    }

    /// Read the metrics
    ///
    /// In the Prometheus text format 0.0.4, or as `application/openmetrics-text` if the `Accept` header prefers that.
    GET "/metrics"
    metrics(InCluster) -> AnyBody {
        is_anonymous: true,
        handling: Handling::Probe,
        responses: &[status(200, "The metrics").content(METRICS)],
        refusals: &[&[Code::Internal]],
    }

    /// Read this document
    GET "/openapi.yaml"
    openapi(InCluster) -> AnyBody {
        is_anonymous: true,
        responses: &[status(200, "This document").content(YAML)],
        refusals: &[&[Code::RateLimited, Code::Internal]],
    }

    /// Read this document as a page
    GET "/docs"
    docs(InCluster) -> AnyBody {
        is_anonymous: true,
        responses: &[status(200, "A page").content(PAGE)],
        refusals: &[&[Code::RateLimited, Code::Internal]],
    }
}
