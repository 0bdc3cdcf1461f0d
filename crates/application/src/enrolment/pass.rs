//! What a short-lived token or a client certificate says about its holder.

use crate::request::EnrolledCaller;
use domain::{ApiKeyId, InstanceName, KeyRef, ProjectName, Revision, State, Timestamp};

/// The content of a short-lived credential.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Pass {
    /// The API key of the join token or of the trust rule.
    pub key: KeyRef,
    /// The name and the revision of the enrolment; `None` under a trust rule.
    pub instance: Option<(InstanceName, Revision)>,
    pub expires_at: Timestamp,
}

impl Pass {
    /// The holder as text: `project/key`, followed by `/name/revision` for an enrolled instance.
    pub fn subject(&self) -> String {
        match &self.instance {
            Some((name, revision)) => format!("{}/{name}/{revision}", self.key),
            None => self.key.to_string(),
        }
    }

    /// The inverse of [`Self::subject`].
    pub fn parse(subject: &str, expires_at: Timestamp) -> Option<Self> {
        let mut parts = subject.split('/');
        let project = ProjectName::parse(parts.next()?).ok()?;
        let key = KeyRef { project: Some(project), id: ApiKeyId::parse(parts.next()?).ok()? };
        let instance = match parts.next() {
            Some(name) => Some((InstanceName::parse(name).ok()?, Revision(parts.next()?.parse().ok()?))),
            None => None,
        };
        parts.next().is_none().then_some(Self { key, instance, expires_at })
    }

    /// The holder, if its enrolment or its trust rule exists in this state.
    pub(super) fn caller(&self, state: &State) -> Option<EnrolledCaller> {
        let rule = state
            .enrolment_rule(&self.key)
            .filter(|rule| rule.join().is_some() == self.instance.is_some())?;
        let (name, revision) = self.instance.clone().unzip();
        Some(EnrolledCaller { name, labels: rule.labels.clone(), revision })
            .filter(|caller| caller.exists(state, &self.key))
    }
}
