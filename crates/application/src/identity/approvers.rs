//! Counts the users whose approvals a policy would accept.

use super::emails::Emails;
use crate::error::Error;
use domain::access::{Principal, authorize};
use domain::{Actor, Permission, Policy, Resource, State};

/// Maximum number of users whose rights are read for one count.
const EXAMINED_MAX: u32 = 200;

impl Emails {
    /// The number of possible approvers, if it is certainly less than `needed`.
    pub(crate) async fn approvers_below(
        &self,
        state: &State,
        policy: &Policy,
        needed: u32,
    ) -> Result<Option<u32>, Error> {
        let users: Vec<_> = match &policy.rules.approvers {
            Some(listed) => listed.iter().cloned().collect(),
            None => self
                .callers
                .users
                .list(None, EXAMINED_MAX + 1)
                .await?
                .into_iter()
                .map(|user| user.id)
                .collect(),
        };
        if users.len() > EXAMINED_MAX as usize {
            return Ok(None);
        }

        let mut count = 0;
        for user in users {
            let rights = self.callers.rights.without_enrolment(&user, state.epoch(&user)).await?;
            let who = Principal { actor: &Actor::User(user), user_rights: Some(&rights) };
            let has = |needed| {
                authorize(state, who, needed, Resource::Environment(&policy.id), self.callers.now()).is_ok()
            };
            count += u32::from(has(Permission::ChangeApprove) && has(Permission::DocumentRead));
            if count >= needed {
                return Ok(None);
            }
        }
        Ok(Some(count))
    }
}
