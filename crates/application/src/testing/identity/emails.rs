//! Looks up the e-mail addresses of many users in one call.

use super::MemoryIdentityStore;
use crate::ports::identity::{EmailStore, IdentityError, RoleScope, Subject, VisibleEmails};
use async_trait::async_trait;
use domain::{Email, UserId};
use std::collections::{BTreeMap, BTreeSet};

#[async_trait]
impl EmailStore for MemoryIdentityStore {
    async fn emails(
        &self,
        users: &BTreeSet<UserId>,
        visible: &VisibleEmails,
    ) -> Result<BTreeMap<UserId, Email>, IdentityError> {
        self.read(|tables| {
            let shown = |scope: &RoleScope| match scope {
                RoleScope::Platform => visible.members,
                RoleScope::Project(project) => visible.members || visible.project.as_ref() == Some(project),
                RoleScope::Organisation(_) => visible.organisations,
            };
            let is_visible = |id: &&UserId| {
                let subject = Subject::User((*id).clone());
                visible.everybody
                    || visible.own.as_ref() == Some(*id)
                    || tables.bindings.keys().any(|(scope, holder)| *holder == subject && shown(scope))
            };
            let found = users.iter().filter(is_visible).filter_map(|id| tables.users.get(id));
            found.map(|(user, _)| (user.id.clone(), user.email.clone())).collect()
        })
    }

    async fn names(&self, users: &BTreeSet<UserId>) -> Result<BTreeMap<UserId, String>, IdentityError> {
        self.read(|tables| {
            let found = users.iter().filter_map(|id| tables.users.get(id));
            found.map(|(user, _)| (user.id.clone(), user.name.as_str().to_owned())).collect()
        })
    }
}
