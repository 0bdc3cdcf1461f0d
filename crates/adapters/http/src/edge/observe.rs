//! Metrics of one request.

use crate::operation::{OperationInfo, Operations};
use crate::ports::{FinishedRequest, HttpObserver};
use crate::problem::Problem;
use axum::extract::{MatchedPath, Request};
use http::{Method, StatusCode};
use std::sync::Arc;
use tokio::time::Instant;

/// nginx's status for a client that disconnected before the response; reported to the observer, but never sent.
const CLIENT_CLOSED_REQUEST: u16 = 499;

/// Reports the start and the end of a request to the observer, even if the client disconnects.
pub(super) struct RequestObserver {
    observer: Arc<dyn HttpObserver>,
    method: &'static str,
    route: Option<MatchedPath>,
    operation: Option<&'static OperationInfo>,
    dry_run: bool,
    since: Instant,
    status: u16,
    problem: Option<Problem>,
}

impl RequestObserver {
    pub(super) fn new(
        observer: Arc<dyn HttpObserver>,
        operations: &'static Operations,
        request: &Request,
    ) -> Self {
        observer.started();
        let route = request.extensions().get::<MatchedPath>().cloned();
        let operation = route.as_ref().and_then(|route| operations.find(request.method(), route.as_str()));
        let query = request.uri().query().unwrap_or_default();
        Self {
            observer,
            method: method_label(request.method()),
            route,
            operation,
            dry_run: query.split('&').any(|parameter| parameter == "dry_run=true"),
            since: Instant::now(),
            status: CLIENT_CLOSED_REQUEST,
            problem: None,
        }
    }

    pub(super) fn operation(&self) -> Option<&'static OperationInfo> {
        self.operation
    }

    pub(super) fn set_operation(&mut self, operation: &'static OperationInfo) {
        self.operation = Some(operation);
    }

    pub(super) fn route(&self) -> &str {
        self.route.as_ref().map_or("unmatched", MatchedPath::as_str)
    }

    pub(super) fn finished(mut self, status: StatusCode, problem: Option<Problem>) {
        self.status = status.as_u16();
        self.problem = problem;
    }
}

impl Drop for RequestObserver {
    fn drop(&mut self) {
        self.observer.finished(&FinishedRequest {
            method: self.method,
            route: self.route(),
            operation: self.operation.map(|known| known.id),
            status: self.status,
            code: self.problem.as_ref().map(|problem| problem.code().as_str()),
            limit: self.problem.as_ref().map_or_default(Problem::limit),
            dry_run: self.dry_run,
            seconds: self.since.elapsed().as_secs_f64(),
        });
    }
}

/// The method as a label. HTTP methods are free text, so unknown methods become `OTHER`.
fn method_label(method: &Method) -> &'static str {
    const KNOWN: [Method; 7] = [
        Method::GET,
        Method::PUT,
        Method::POST,
        Method::DELETE,
        Method::PATCH,
        Method::HEAD,
        Method::OPTIONS,
    ];
    const LABELS: [&str; 7] = ["GET", "PUT", "POST", "DELETE", "PATCH", "HEAD", "OPTIONS"];
    KNOWN.iter().position(|known| known == method).map_or("OTHER", |at| LABELS[at])
}
