//! The state that handlers and middleware share.

use crate::limit::RateLimits;
use crate::operation::Operations;
use crate::ports::HttpPorts;
use crate::report_groups::ReportGroups;
use crate::tenant_limits::{DocumentThreads, RequestSlots, ResponseBudget, TransferSlots};
use crate::watchers::Watchers;
use application::Application;
use http::HeaderValue;
use std::sync::{Arc, OnceLock};

/// The state of the router.
pub(crate) type Api = Arc<ApiState>;

/// The use cases, the ports of this adapter, and the limits of this node.
pub(crate) struct ApiState {
    pub(crate) app: Application,
    pub(crate) ports: HttpPorts,
    pub(crate) watchers: Watchers,
    pub(crate) report_groups: ReportGroups,
    pub(crate) transfer_slots: TransferSlots,
    pub(crate) document_threads: DocumentThreads,
    pub(crate) response_budget: ResponseBudget,
    pub(crate) limits: RateLimits,
    pub(crate) request_slots: RequestSlots,
    /// The properties of all operations.
    pub(crate) operations: &'static Operations,
    /// The cluster id, once known.
    pub(crate) cluster_id: OnceLock<HeaderValue>,
}

impl ApiState {
    pub(crate) fn new(app: Application, ports: HttpPorts, operations: &'static Operations) -> Self {
        let limiters = &ports.edge.limiters;
        Self {
            watchers: Watchers::new(&ports),
            report_groups: ReportGroups::new(),
            transfer_slots: TransferSlots::new(limiters),
            document_threads: DocumentThreads::new(ports.edge.large_bytes_per_second, limiters),
            response_budget: ResponseBudget::new(ports.edge.response_budget, limiters),
            limits: RateLimits::of_member(&ports.edge.limits, &app.exchange),
            request_slots: RequestSlots::new(ports.edge.requests_max, limiters),
            operations,
            cluster_id: OnceLock::new(),
            app,
            ports,
        }
    }
}
