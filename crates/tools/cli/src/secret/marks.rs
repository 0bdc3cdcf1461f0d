//! The options that seal and unseal values in a write.

use super::{exposure, places, withheld};
use crate::change::ChangeArgs;
use crate::invocation::Invocation;
use crate::output::note;
use clap::Args;
use guardian_client::api::Document;
use guardian_client::{Call, EnvironmentClient};
use guardian_toolkit::failure::{Failure, Result};

/// The values that a write seals and unseals.
#[derive(Args, Clone, Debug, Default)]
pub struct SecretArgs {
    /// Store the value at this JSON Pointer as a secret. May be repeated
    #[arg(long, value_name = "POINTER", help_heading = SecretArgs::HEADING)]
    pub secret: Vec<String>,
    /// Make this secret an ordinary value, which every reader sees. May be repeated
    #[arg(long, value_name = "POINTER", help_heading = SecretArgs::HEADING)]
    pub unseal: Vec<String>,
}

impl SecretArgs {
    pub const HEADING: &str = "Secret values";

    /// Refuses what is no pointer, before it can reach a URL.
    pub fn check(&self) -> Result {
        self.secret.iter().try_for_each(|pointer| check_pointer("--secret", pointer))?;
        self.unseal.iter().try_for_each(|pointer| check_pointer("--unseal", pointer))
    }

    /// The content of a `PUT` with these marks.
    pub fn mark(&self, document: Document) -> Document {
        document.with_secrets(self.secret.clone()).with_unseal(self.unseal.clone())
    }

    /// Adds the marks to a `PATCH`.
    pub fn attach<Response>(&self, call: Call<Response>) -> Call<Response> {
        let call = self.secret.iter().fold(call, |call, pointer| call.query("secret", pointer));
        self.unseal.iter().fold(call, |call, pointer| call.query("unseal", pointer))
    }

    /// Prints the warnings before a dry run or a proposal. Other writes are checked once they are made.
    pub async fn warn_ahead(
        &self,
        invocation: &Invocation,
        environment: &EnvironmentClient,
        key: &str,
        change: &ChangeArgs,
    ) {
        if !self.unseal.is_empty() && change.review.proposes() {
            note(&format!(
                "note: once the request is applied, every reader of {key} sees {}",
                places(&self.unseal)
            ));
        }
        if !self.secret.is_empty() && (change.dry_run || change.review.proposes()) {
            exposure::check_planned(environment, key, self.secret.clone()).await;
            if let Ok(project) = invocation.project() {
                withheld::check(invocation, &project, &[environment.name()].into()).await;
            }
        }
    }
}

/// Fails unless the text is a JSON Pointer. The failure does not quote it: it may be the secret itself.
pub fn check_pointer(option: &str, text: &str) -> Result {
    let has_valid_escapes = text.split('~').skip(1).all(|after| after.starts_with(['0', '1']));
    if text.is_empty() || text.starts_with('/') && has_valid_escapes {
        return Ok(());
    }
    Err(Failure::usage(format!("{option} takes the JSON Pointer of a value, such as /db/password"))
        .advise("'' is the whole document; in a name, write ~ as ~0, and / as ~1"))
}
