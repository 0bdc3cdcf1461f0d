//! Bulk look-up of email addresses and names.

use crate::Database;
use crate::error::SqlError;
use crate::list_columns::list;
use crate::statement::{Statement, values};
use application::ports::identity::{EmailStore, IdentityError, VisibleEmails};
use async_trait::async_trait;
use domain::{Email, KeyLabel, ProjectName, UserId};
use std::collections::{BTreeMap, BTreeSet};

/// Selects the users with the given ids. The ids are passed as one JSON array, so the same statement works for any
/// number of ids.
macro_rules! select_emails {
    ($ids:literal) => {
        concat!(
            "SELECT u.id, u.email FROM users u WHERE u.id IN (SELECT i.value FROM ",
            $ids,
            " i) AND ($2 OR u.id = $3 OR EXISTS (
                SELECT 1 FROM bindings b WHERE b.subject_kind = 'user' AND b.subject = u.id
                  AND ((b.scope_kind = 'project' AND ($5 OR b.scope = $4))
                       OR (b.scope_kind = 'platform' AND $5)
                       OR (b.scope_kind = 'organisation' AND $6))))"
        )
    };
}

const EMAILS: Statement = Statement {
    postgres: select_emails!("json_array_elements_text($1::json)"),
    sqlite: select_emails!("json_each($1)"),
};

const NAMES: Statement = Statement {
    postgres: "SELECT id, name FROM users WHERE id IN (SELECT i.value FROM json_array_elements_text($1::json) i)",
    sqlite: "SELECT id, name FROM users WHERE id IN (SELECT i.value FROM json_each($1) i)",
};

#[async_trait]
impl EmailStore for Database {
    async fn emails(
        &self,
        users: &BTreeSet<UserId>,
        visible: &VisibleEmails,
    ) -> Result<BTreeMap<UserId, Email>, IdentityError> {
        let values = values![
            list(users.iter().map(UserId::as_str)),
            visible.everybody,
            visible.own.as_ref().map(UserId::as_str),
            visible.project.as_ref().map(ProjectName::as_str),
            visible.members,
            visible.organisations,
        ];
        let rows = self.read(EMAILS, &values).await?;
        let found = rows.iter().map(|row| {
            Ok::<_, SqlError>((row.parsed("id", UserId::parse)?, row.parsed("email", Email::parse)?))
        });
        Ok(found.collect::<Result<_, _>>()?)
    }

    async fn names(&self, users: &BTreeSet<UserId>) -> Result<BTreeMap<UserId, String>, IdentityError> {
        let rows = self.read(NAMES, &values![list(users.iter().map(UserId::as_str))]).await?;
        let found = rows.iter().map(|row| {
            Ok::<_, SqlError>((
                row.parsed("id", UserId::parse)?,
                row.parsed("name", KeyLabel::parse)?.as_str().to_owned(),
            ))
        });
        Ok(found.collect::<Result<_, _>>()?)
    }
}
