//! The holder of a role as text, in paths, bodies and page tokens.

use application::ports::identity::Subject;
use domain::{GroupName, NameError, UserId};

/// The prefix that distinguishes a group from a user.
pub(crate) const GROUP: &str = "group:";

/// Parses the holder of a role: a user or a group.
pub(crate) fn subject(text: &str) -> Result<Subject, NameError> {
    match text.strip_prefix(GROUP) {
        Some(name) => GroupName::parse(name).map(Subject::Group),
        None => UserId::parse(text).map(Subject::User),
    }
}

/// The holder of a role, in the form that paths use.
pub(crate) fn subject_text(subject: &Subject) -> String {
    match subject {
        Subject::User(user) => user.to_string(),
        Subject::Group(group) => format!("{GROUP}{group}"),
    }
}
