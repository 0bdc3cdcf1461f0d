//! `guardian set --pointer`: changes one value of a document. No concurrent change is lost.

use super::pointer::PartPointer;
use super::update::{ConfigUpdate, REPLACE, put_body, tree, until_unopposed};
use super::written;
use crate::change::ChangeArgs;
use crate::invocation::Invocation;
use crate::output::note;
use crate::secret::{SecretArgs, is_within, place};
use exact_json::{NESTING_MAX, compact};
use guardian_client::api::{Code, ConfigPut, Document, operations};
use guardian_client::{CallPrecondition, EnvironmentClient};
use guardian_toolkit::failure::{Failure, Result};

/// The change of one value.
#[derive(Debug)]
pub struct PartChange<'a> {
    pub environment: &'a EnvironmentClient,
    pub key: &'a str,
    pub pointer: &'a PartPointer,
    pub value: &'a Document,
    pub marks: &'a SecretArgs,
    /// Whether to create the config, which must not exist.
    pub create: bool,
    /// Whether to create the config if it does not exist.
    pub may_create: bool,
    pub if_version: Option<u64>,
}

impl PartChange<'_> {
    /// Makes the change and prints the result.
    pub async fn run(&self, invocation: &Invocation, change: &ChangeArgs) -> Result {
        let value = compact(self.value.as_str(), NESTING_MAX);
        let value = value.map_err(|error| Failure::usage(format!("the value is not valid: {error}")))?;
        if self.create {
            return self.create(invocation, &value, change).await;
        }
        let attempt = async || match self.attempt(invocation, &value, change).await {
            Err(failure) if self.may_create && failure.code == Some(Code::ConfigNotFound) => {
                self.create(invocation, &value, change).await
            }
            done => done,
        };
        match until_unopposed(attempt).await {
            Err(failure) if failure.code == Some(Code::ConfigNotFound) => {
                Err(failure.advise("add --create to make a config with only this value"))
            }
            done => done,
        }
    }

    async fn create(&self, invocation: &Invocation, value: &str, change: &ChangeArgs) -> Result {
        let document = self.pointer.put(None, tree(value)?).map_err(|reason| self.refused(&reason))?;
        let body = ConfigPut::new(self.marks.mark(put_body(&document)?.content));
        let call = self.environment.request(operations::put_config(self.key, &body));
        invocation.change_config(self.key, call.precondition(CallPrecondition::Absent), change, written).await
    }

    async fn attempt(&self, invocation: &Invocation, value: &str, change: &ChangeArgs) -> Result {
        let update = ConfigUpdate::read(self.environment, self.key, self.if_version, &change.review)
            .await?
            .with_marks(self.marks)
            .with_named(vec![self.pointer.text.clone()]);
        let is_around =
            |secret: &&String| **secret != self.pointer.text && is_within(&self.pointer.text, secret);
        if let Some(secret) = update.config.content.secrets().iter().find(is_around) {
            return Err(
                self.refused(&format!("{} is a secret, which changes only as a whole", place(secret)))
            );
        }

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
