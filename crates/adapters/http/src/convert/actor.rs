//! Access to the actor of a response item.

use application::ports::identity::ActorName;
use domain::UserId;
use guardian_api::{ActivityItem, AuditRecordBody, FeedItem, HistoryItem, SchemaItem};

/// A response item that has an actor.
pub(crate) trait NamesActor {
    fn actor(&self) -> &str;

    /// The actor's id if the actor is a user.
    fn user(&self) -> Option<UserId> {
        ActorName::stored(self.actor()).user()
    }

    /// Sets the e-mail address of the actor.
    fn set_email(&mut self, email: String);
}

impl NamesActor for AuditRecordBody {
    fn actor(&self) -> &str {
        &self.actor
    }

    fn set_email(&mut self, email: String) {
        self.actor_email = Some(email);
    }
}

impl NamesActor for HistoryItem {
    fn actor(&self) -> &str {
        &self.created_by
    }

    fn set_email(&mut self, email: String) {
        self.created_by_email = Some(email);
    }
}

impl NamesActor for SchemaItem {
    fn actor(&self) -> &str {
        &self.created_by
    }

    fn set_email(&mut self, email: String) {
        self.created_by_email = Some(email);
    }
}

impl NamesActor for FeedItem {
    fn actor(&self) -> &str {
        self.activity.actor()
    }

    fn set_email(&mut self, email: String) {
        self.activity.set_email(email);
    }
}

impl NamesActor for ActivityItem {
    fn actor(&self) -> &str {
        self.change.actor()
    }

    fn set_email(&mut self, email: String) {
        self.change.set_email(email);
    }
}
