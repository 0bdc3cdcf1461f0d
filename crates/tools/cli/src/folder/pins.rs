//! Lets a schema and its documents change in one commit.
//!
//! A strict schema refuses a new version that the present documents fail, and the present version refuses the new documents. So
//! the present documents are first pinned to the present version, and the transaction with the new ones lifts the pin. Each
//! document satisfies its schema at every moment, also after an abort or an undo.

use super::batch::check_call;
use super::change::PlannedChange;
use super::manifest::Manifest;
use super::plan::Plan;
use super::server::{ServerConfig, ServerConfigs};
use crate::output::{counted, note};
use guardian_client::ProjectClient;
use guardian_client::api::{BindingBody, BindingField, Code, LayerModeBody};
use guardian_toolkit::failure::Result;
use guardian_toolkit::warnings;
use std::collections::BTreeSet;

/// A layer that follows the newest version of a schema which the plan changes, and that the folder binds in the same way.
#[derive(Debug)]
pub(super) struct SchemaFollower {
    environment: String,
    key: String,
    stored: ServerConfig,
    schema: String,
    has_base: bool,
}

impl SchemaFollower {
    fn rebinding(&self, version: Option<u64>) -> PlannedChange {
        let binding = BindingField::Named(BindingBody { name: self.schema.clone(), version });
        let change = PlannedChange::rebinding(&self.environment, &self.key, &self.stored, binding);
        if self.has_base { change.in_layers() } else { change }
    }
}

impl Plan {
    pub(super) fn add_followers(
        &mut self,
        environment: &str,
        configs: &ServerConfigs,
        manifest: &Manifest,
    ) -> Result {
        for (key, stored) in configs.own.iter().filter(|(_, stored)| stored.mode != LayerModeBody::Hide) {
            let Some((name, None)) = &stored.binding else { continue };
            // Only a binding in the folder lifts the pin again.
            let is_bound = matches!(manifest.binding(key)?, BindingField::Named(named) if named.name == *name && named.version.is_none());
            if is_bound && self.schemas.iter().any(|schema| schema.name == *name) {
                self.followers.push(SchemaFollower {
                    environment: environment.to_owned(),
                    key: key.clone(),
                    stored: stored.clone(),
                    schema: name.clone(),
                    has_base: configs.has_base,
                });
            }
        }
        Ok(())
    }

    /// Adds the pins that the new schemas need. The documents of a key that the plan leaves alone must fit as they are.
    pub(super) async fn add_pins(&mut self, project: &ProjectClient) {
        let changed: BTreeSet<String> = self.configs.iter().map(|config| config.key.clone()).collect();
        for schema in &self.schemas {
            let is_concerned = |follower: &&SchemaFollower| {
                follower.schema == schema.name && changed.contains(&follower.key)
            };
            let followers: Vec<_> = self.followers.iter().filter(is_concerned).collect();
            let Some(present) = schema.before.as_ref().filter(|_| !followers.is_empty()) else { continue };

            // The check of the whole plan reports any other refusal.
            let tried = check_call(self.allowing(schema.call(project)).query("dry_run", true));
            let tried = warnings::silently(Box::pin(tried)).await;
            if tried.err().and_then(|error| error.code()) != Some(Code::SchemaBreaksDocuments) {
                continue;
            }

            let version = present.item.version;
            note(&format!(
                "The present documents do not fit the new schema {}, so `apply` first pins {} to its version {version}.",
                schema.name,
                counted(&followers.len(), "config")
            ));
            for follower in followers {
                self.pins.push(follower.rebinding(Some(version)));
                let is_same = |config: &PlannedChange| {
                    config.environment == follower.environment && config.key == follower.key
                };
                let at = self.configs.iter().position(is_same).unwrap_or_else(|| {
                    self.configs.push(follower.rebinding(None));
                    self.configs.len() - 1
                });
                self.configs[at].follow_pin();
            }
        }

        if !self.pins.is_empty() {
            for configs in [&mut self.pins, &mut self.configs] {
                configs.sort_by(|left, right| left.key.cmp(&right.key));
            }
        }
    }
}
