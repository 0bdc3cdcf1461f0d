//! The instance behind a request.

use domain::{EnrolledId, InstanceName, KeyRef, Labels, Revision, State};

/// The holder of a credential that an enrolment or a trust rule has issued.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct EnrolledCaller {
    /// The only name under which it may report; `None` for any.
    pub name: Option<InstanceName>,
    pub labels: Labels,
    /// The revision of its enrolment; `None` under a trust rule.
    pub revision: Option<Revision>,
}

impl EnrolledCaller {
    /// Whether the enrolment that the credential was issued for still exists. Under a trust rule there is only the key.
    pub(crate) fn exists(&self, state: &State, key: &KeyRef) -> bool {
        self.name.as_ref().is_none_or(|name| {
            let enrolment = state.enrolled(&EnrolledId { key: key.clone(), name: name.clone() });
            enrolment.is_some_and(|enrolment| Some(enrolment.revision) == self.revision)
        })
    }
}
