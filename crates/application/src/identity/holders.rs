//! Reads the holders of roles for a use case that checks the caller itself.

use super::callers::Callers;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{HolderStore, RoleHolder};
use domain::{ProjectName, State, UserId, UserRights};
use std::sync::Arc;

/// Maximum number of grants of users that one request examines.
const HOLDERS_MAX: u32 = 20_000;

#[derive(Clone)]
pub(crate) struct RoleHolders {
    pub(super) callers: Callers,
    pub(super) store: Arc<dyn HolderStore>,
}

debug_by_name!(RoleHolders);

impl RoleHolders {
    /// The [holders](HolderStore::holders) whose grants apply in this state. Fails instead of returning a part.
    pub(crate) async fn find(
        &self,
        state: &State,
        project: Option<&ProjectName>,
        user: Option<&UserId>,
    ) -> Result<Vec<RoleHolder>, Error> {
        // As for a token: the roles in a deleted project must not count for a new one of its name.
        let as_of = Some(self.callers.rights.progress.read().await?);
        let found = self.store.holders(project, user, HOLDERS_MAX + 1).await?;
        if found.len() > HOLDERS_MAX as usize {
            let message =
                format!("more than {HOLDERS_MAX} grants apply; ask about one principal in one project");
            return Err(Error::Invalid { field: "principal", message });
        }
        let applying = |holder: RoleHolder| {
            let rights = UserRights { grants: vec![holder.grant], as_of, ..UserRights::default() };
            let grant = rights.holding(state).next()?.into_owned();
            Some(RoleHolder { grant, ..holder })
        };
        Ok(found.into_iter().filter_map(applying).collect())
    }

    pub(crate) async fn require_user(&self, user: &UserId) -> Result<(), Error> {
        self.callers.user(user).await.map(drop)
    }
}
