//! Examines whether a change ends what protects a config: the exception of a policy, the scopes of API keys.

use super::new_keys::CopiedLayer;
use crate::commit::ChangeWarning;
use crate::error::Error;
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use domain::{Command, ConfigId, ConfigKey, Permission, Resource, Timestamp};
use std::collections::BTreeMap;

/// Examines one command for one caller. The view is from before the command.
#[derive(Clone, Copy)]
pub(super) struct ProtectionCheck<'a> {
    pub(super) ctx: &'a RequestContext,
    pub(super) view: &'a View,
    pub(super) now: Timestamp,
}

impl ProtectionCheck<'_> {
    /// The warnings about layers that get a new key. The caller must be allowed to read both keys of each.
    pub(super) async fn of_copies(self, copies: &[CopiedLayer<'_>]) -> Result<Vec<ChangeWarning>, Error> {
        let mut by_keys = BTreeMap::<(&ConfigKey, &ConfigKey), Vec<&CopiedLayer<'_>>>::new();
        for copy in copies {
            by_keys.entry((&copy.from.key, &copy.write.id.key)).or_default().push(copy);
        }

        let mut warnings = Vec::new();
        for layers in by_keys.values() {
            yield_now().await;
            warnings.extend(self.access_changed(layers));
        }
        Ok(warnings)
    }

    /// Refuses a command after which a policy demands less of a config.
    pub(super) async fn of_writes(self, command: &Command) -> Result<Vec<ChangeWarning>, Error> {
        self.keep_protection(command).await.map(|()| Vec::new())
    }

    pub(super) fn may(self, permission: Permission, resource: Resource<'_>) -> bool {
        self.ctx.require(self.view, permission, resource, self.now).is_ok()
    }

    pub(super) fn may_read(self, id: &ConfigId) -> bool {
        self.may(Permission::DocumentRead, Resource::Config(id))
    }
}
