//! Conversion between the types of `guardian-api` and those of the use cases: one file per kind of resource.
//!
//! - Responses: `*_body`, `*_item` and so on build a wire type from a domain type.
//! - Requests: `*_request` and so on check a body and build the input of a use case. Refusals name the field.

pub(crate) mod account;
pub(crate) mod actor;
pub(crate) mod alert;
pub(crate) mod api_key;
pub(crate) mod audit;
pub(crate) mod auth;
pub(crate) mod change_request;
pub(crate) mod cluster;
pub(crate) mod config;
pub(crate) mod dry_run;
pub(crate) mod enrolment;
pub(crate) mod environment;
pub(crate) mod group;
pub(crate) mod history;
mod measure;
pub(crate) mod member;
pub(crate) mod offboarding;
pub(crate) mod overview;
pub(crate) mod patch;
pub(crate) mod plan;
pub(crate) mod policy;
pub(crate) mod project;
pub(crate) mod promotion;
pub(crate) mod purge;
pub(crate) mod reduced;
pub(crate) mod role;
pub(crate) mod rollout;
pub(crate) mod schema;
pub(crate) mod secret_policy;
mod settings_effect;
pub(crate) mod transaction;
pub(crate) mod transfer;
pub(crate) mod user;
pub(crate) mod warning;
pub(crate) mod watch;
pub(crate) mod webhook;
mod weekly_freeze;

use crate::problem::{Code, Problem};
use domain::{Content, Email, KeyLabel};
use guardian_api::Document;

/// Wraps stored content as a document without copying the text.
pub(crate) fn document(content: &Content) -> Document {
    let secrets = content.secrets().iter().map(|place| place.pointer.clone());
    Document::from_checked(content.shared()).with_secrets(secrets.collect())
}

/// The refusal of an invalid field.
pub(crate) fn invalid(field: impl Into<String>, rule: &str) -> Problem {
    let field = field.into();
    Problem::new(Code::InvalidBody, format!("{field} {rule}")).with("field", field)
}

/// Parses an email address.
fn email(text: &str) -> Result<Email, Problem> {
    Email::from_input(text).map_err(|error| invalid("email", &error.to_string()))
}

fn label(text: &str) -> Result<KeyLabel, Problem> {
    Ok(KeyLabel::parse(text)?)
}
