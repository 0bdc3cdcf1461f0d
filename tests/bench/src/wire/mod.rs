//! Minimal HTTP/1.1 and gRPC clients for the measured requests.
//!
//! The generator shares its cores with the servers, and the general clients of the two protocols differ in cost. With
//! these clients, a request to any system is one write of prepared bytes, and its response is parsed in place.

mod buffer;
mod grpc;
mod http;
#[cfg(test)]
mod tests;

pub use buffer::BufferedStream;
pub use grpc::GrpcConnection;
pub use http::{HttpConnection, RequestTemplate, ResponseHead, field, read_chunk};
