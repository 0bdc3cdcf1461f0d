//! `guardian join-token`, `guardian trust-rule` and `guardian enrolment`: access without long-lived secrets.

mod access;
pub mod host;
pub mod join_token;
pub mod trust_rule;
