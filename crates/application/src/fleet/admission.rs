//! Whether the credentials and enrolments of instances are still valid.

use domain::{Actor, EnrolledId, InstanceName, KeyRef, Revision, State, Timestamp};

pub(super) struct AdmissionCheck<'a> {
    state: &'a State,
    now: Timestamp,
    /// The last API key that was valid. Neighbours by name mostly share theirs.
    valid: Option<&'a KeyRef>,
}

impl<'a> AdmissionCheck<'a> {
    pub(super) fn new(state: &'a State, now: Timestamp) -> Self {
        Self { state, now, valid: None }
    }

    pub(super) fn admits(
        &mut self,
        name: &InstanceName,
        credential: &Actor,
        enrolment: Option<Revision>,
    ) -> bool {
        let Actor::ApiKey(key) = credential else { return true };
        if self.valid != Some(key) {
            match self.state.api_key(key) {
                Some(stored) if stored.expires_at.is_none_or(|expiry| self.now < expiry) => {
                    self.valid = Some(&stored.key);
                }
                Some(_) | None => return false,
            }
        }

        enrolment.is_none_or(|revision| {
            let enrolled = self.state.enrolled(&EnrolledId { key: key.clone(), name: name.clone() });
            enrolled.is_some_and(|enrolled| enrolled.revision == revision)
        })
    }
}
