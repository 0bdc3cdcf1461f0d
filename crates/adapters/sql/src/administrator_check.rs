//! Keeps a change of users, groups or roles from removing the last platform administrator.

use crate::connection::PooledConnection;
use crate::error::SqlError;
use application::ports::identity::IdentityError;

/// The active platform administrators. A role limited to environments or key prefixes does not count.
const ADMINISTRATORS: &str = "
    WITH RECURSIVE within (name) AS (
        SELECT subject FROM bindings
        WHERE subject_kind = 'group' AND scope_kind = 'platform' AND role = 'platform-admin'
          AND environments IS NULL AND key_prefixes IS NULL
        UNION
        SELECT g.name FROM user_groups g JOIN within w ON g.parent = w.name
    )
    SELECT u.id FROM users u
    WHERE u.active AND (
        u.id IN (SELECT subject FROM bindings
                 WHERE subject_kind = 'user' AND scope_kind = 'platform' AND role = 'platform-admin'
                   AND environments IS NULL AND key_prefixes IS NULL)
        OR u.id IN (SELECT p.user_id FROM group_members p JOIN within w ON p.group_name = w.name))
    LIMIT 1";

/// Checks that a change leaves an active platform administrator, if there was one. The directory lock must be
/// held from before the change to the end of the transaction, or two concurrent changes would not see each
/// other.
pub(crate) struct AdministratorCheck {
    had_one: bool,
}

impl AdministratorCheck {
    /// Must be called before the change.
    pub(crate) async fn before(transaction: &mut PooledConnection) -> Result<Self, SqlError> {
        Ok(Self { had_one: transaction.any(ADMINISTRATORS, &[]).await? })
    }

    /// Must be called after the change. Fails with `LastAdministrator` if no administrator is left.
    pub(crate) async fn after(self, transaction: &mut PooledConnection) -> Result<(), IdentityError> {
        if self.had_one && !transaction.any(ADMINISTRATORS, &[]).await? {
            return Err(IdentityError::LastAdministrator);
        }
        Ok(())
    }
}
