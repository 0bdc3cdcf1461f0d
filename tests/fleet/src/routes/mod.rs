//! Small services in which one route can break. Unlike the other scenarios, these play each single request, because
//! the order of the results matters. They have seeds of their own, from [`FIRST_ROUTE_SEED`] on.

mod calls;
mod counts;
mod promises;
mod scenario;

pub use calls::RouteTraffic;
pub use counts::RouteCounts;
pub use scenario::{
    CONTROL_CASES, FIRST_CONTROL_SEED, FIRST_ROUTE_SEED, FIRST_SERVICE_SEED, RouteCase, RouteScenario,
    SERVICE_CASES, WORKER_LIFE,
};
