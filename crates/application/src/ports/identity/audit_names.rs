//! The names of actors and actions in audit records.
//!
//! The names are plain text for two reasons. The audit chain hashes them exactly as written. Also, an old record must
//! stay readable after its action is removed from the program. New records get their names from an [`Actor`] and an
//! action.

use domain::{Actor, UserId};
use std::ops::Deref;

/// The actor of an audit record: `user:<id>`, `api-key:<id>`, `system` or `anonymous`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ActorName(String);

impl ActorName {
    /// The name of an actor; `None` stands for an anonymous request.
    pub fn of(actor: Option<&Actor>) -> Self {
        Self(actor.map_or_else(|| "anonymous".to_owned(), Actor::to_string))
    }

    /// A name that was read from storage. It is not validated.
    pub fn stored(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// The user's id; `None` if the actor is not a user.
    pub fn user(&self) -> Option<UserId> {
        UserId::parse(self.0.strip_prefix("user:")?).ok()
    }
}

impl Deref for ActorName {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

/// The action of an audit record, such as `auth.login`, `config.put` or `role.bind`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ActionName(String);

impl ActionName {
    /// A name that was read from storage. It is not validated.
    pub fn stored(text: impl Into<String>) -> Self {
        Self(text.into())
    }
}

impl Deref for ActionName {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_name_of_a_user_has_a_user_id() {
        let id = UserId::parse("0199-ann").expect("an id");
        assert_eq!(ActorName::of(Some(&Actor::User(id.clone()))).user(), Some(id));
        for other in ["system", "api-key:k", "anonymous", "user:", "user:Not An Id"] {
            assert_eq!(ActorName::stored(other).user(), None, "{other}");
        }
    }
}
