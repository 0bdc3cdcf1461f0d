//! Tests of the bodies and the error codes of the API.

mod bodies;
mod codes;
mod trust_rules;
