//! `guardian set --pointer`: changes one value of a document. No concurrent change is lost.

use super::pointer::PartPointer;
use super::update::{ConfigUpdate, REPLACE, put_body, tree, until_unopposed};
use super::written;
use crate::change::ChangeArgs;
use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::output::note;
use exact_json::{NESTING_MAX, compact};
use guardian_client::api::{Code, Document};
use guardian_client::{CallPrecondition, EnvironmentClient, Method};

/// The change of one value.
#[derive(Debug)]
pub struct PartChange<'a> {
    pub environment: &'a EnvironmentClient,
    pub key: &'a str,
    pub pointer: &'a PartPointer,
    pub value: &'a Document,
    /// Whether to create the config, which must not exist.
    pub create: bool,
    pub if_version: Option<u64>,
}

impl PartChange<'_> {
    /// Makes the change and prints the result.
    pub async fn run(&self, invocation: &Invocation, change: &ChangeArgs) -> Result {
        let value = compact(self.value.as_str(), NESTING_MAX);
        let value = value.map_err(|error| Failure::usage(format!("the value is not valid: {error}")))?;
        if self.create {
            let document = self.pointer.put(None, tree(&value)?).map_err(|reason| self.refused(&reason))?;
            let call = self.environment.call(Method::PUT, &["configs", self.key]).body(&put_body(&document)?);
            let call = call.precondition(CallPrecondition::Absent);
            return invocation.change_config(self.key, call, change, written).await;
        }
        match until_unopposed(async || self.attempt(invocation, &value, change).await).await {
            Err(failure) if failure.code == Some(Code::ConfigNotFound) => {
                Err(failure.advise("add --create to make a config with only this value"))
            }
            done => done,
        }
    }

    async fn attempt(&self, invocation: &Invocation, value: &str, change: &ChangeArgs) -> Result {
        let update = ConfigUpdate::read(self.environment, self.key, self.if_version).await?;
        let old = tree(update.config.content.as_str())?;
        let new =
            self.pointer.put(Some(old.clone()), tree(value)?).map_err(|reason| self.refused(&reason))?;
        if !update.is_merged() {
            return invocation.change_config(self.key, update.replace(&new)?, change, written).await;
        }
        let patch = self.pointer.merge_patch(&old, &new);
        let (patch, list) = patch.map_err(|reason| self.refused(&reason).advise(REPLACE))?;
        let call = update.merge(patch, &new, &change.review).await?;
        let call =
            call.ok_or_else(|| self.refused("the layer cannot express this change").advise(REPLACE))?;
        invocation.change_config(self.key, call, change, written).await?;
        if let Some(list) = list {
            let name = self.environment.name();
            note(&format!(
                "Lists do not merge: the layer of {name} has all of {list}, whatever its base has."
            ));
        }
        Ok(())
    }

    fn refused(&self, reason: &str) -> Failure {
        Failure::usage(format!("cannot set {} of {}: {reason}", self.pointer.text, self.key))
    }
}
