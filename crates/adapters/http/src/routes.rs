//! Gives each handler the method and the path of the operation that has its name.

use axum::routing::MethodFilter;
use guardian_api::operation::Method;

/// A router with these handlers.
macro_rules! routes {
    ($($handler:ident),* $(,)?) => {{
        use guardian_api::operations;
        axum::Router::new()$(.route(
            operations::$handler::OPERATION.path,
            axum::routing::on(crate::routes::filter(operations::$handler::OPERATION.method), $handler),
        ))*
    }};
}

pub(crate) use routes;

pub(crate) fn filter(method: Method) -> MethodFilter {
    match method {
        Method::GET => MethodFilter::GET,
        Method::PUT => MethodFilter::PUT,
        Method::POST => MethodFilter::POST,
        Method::DELETE => MethodFilter::DELETE,
        Method::PATCH => MethodFilter::PATCH,
    }
}
