//! Lets a schema and its documents change in one commit.
//!
//! A strict schema refuses a new version that the present documents fail, and the present version refuses the new documents. So
//! the present documents are first pinned to the present version, and the transaction with the new ones lifts the pin. Each
//! document satisfies its schema at every moment, also after an abort or an undo.

use super::batch::check_call;
use super::change::PlannedChange;
use super::follower::SchemaFollower;
use super::manifest::Manifest;
use super::plan::Plan;
use super::server::ServerConfigs;
use crate::output::{counted, note};
use guardian_client::ProjectClient;
use guardian_client::api::{BindingField, Code, LayerModeBody};
use guardian_toolkit::failure::Result;
use guardian_toolkit::warnings;
use std::collections::BTreeSet;

impl Plan {
    pub(super) fn add_followers(
        &mut self,
        environment: &str,
        configs: &ServerConfigs,
        manifest: &Manifest,
    ) -> Result {
        for (key, stored) in configs.own.iter().filter(|(_, stored)| stored.mode != LayerModeBody::Hide) {
            let Some((name, None)) = &stored.binding else { continue };
            let stays_bound = matches!(manifest.binding(key)?, BindingField::Named(named) if named.name == *name && named.version.is_none());
            if self.schemas.iter().any(|schema| schema.name == *name) {
                self.followers.push(SchemaFollower {
                    environment: environment.to_owned(),
                    key: key.clone(),
                    stored: stored.clone(),
                    schema: name.clone(),
                    has_base: configs.has_base,
                    stays_bound,
                });
            }
        }
        Ok(())
    }

    /// Adds the pins that the new schemas need. The documents of a key that the plan leaves alone must fit as they are.
    pub(super) async fn add_pins(&mut self, project: &ProjectClient) {
        let changed: BTreeSet<String> = self.configs.iter().map(|config| config.key.clone()).collect();
        for schema in &self.schemas {
            // A layer gets no pin that the plan would not lift again.
            let is_concerned = |follower: &&SchemaFollower| {
                let ends_binding =
                    |config: &PlannedChange| follower.is_changed_by(config) && config.ends_binding();
                follower.schema == schema.name
                    && changed.contains(&follower.key)
                    && (follower.stays_bound || self.configs.iter().any(ends_binding))
            };
            let followers: Vec<_> = self.followers.iter().filter(is_concerned).collect();
            let Some(present) = schema.before.as_ref().filter(|_| !followers.is_empty()) else { continue };

            // A dry run cannot show the effect of another schema that is not registered yet. The check of the whole plan reports
            // any other refusal.
            if !schema.follows_any(&self.schemas) {
                let tried = check_call(self.allowing(schema.call(project)).query("dry_run", true));
                let tried = warnings::silently(Box::pin(tried)).await;
                if tried.err().and_then(|error| error.code()) != Some(Code::SchemaBreaksDocuments) {
                    continue;
                }
            }

            let version = present.item.version;
            note(&format!(
                "The present documents may not fit the new schema {}, so the plan first pins {} to its version {version}.",
                schema.name,
                counted(&followers.len(), "config")
            ));

            for follower in followers {
                self.pins.push(follower.rebinding(Some(version)));
                let planned = self.configs.iter().position(|config| follower.is_changed_by(config));
                let at = planned.unwrap_or_else(|| {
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
