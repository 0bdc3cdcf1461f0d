//! The problems of join tokens, trust rules and enrolments.

use super::{Code, Problem};
use domain::EnrolmentRefusal;

pub(crate) fn refused(refusal: &EnrolmentRefusal) -> Problem {
    use EnrolmentRefusal as R;
    let problem = |code| Problem::new(code, refusal.to_string());
    match refusal {
        R::NoJoinToken(_) => problem(Code::JoinTokenNotFound),
        R::NoTrustRule(_) => problem(Code::TrustRuleNotFound),
        R::TrustRuleExists(_) => problem(Code::TrustRuleExists),
        R::NotEnrolled(_) => problem(Code::InstanceNotFound),
        R::UnknownToken | R::Expired(_) => problem(Code::Unauthenticated),
        R::Spent => problem(Code::JoinTokenSpent),
        R::Repeated(_) | R::NameTaken { .. } => problem(Code::InstanceEnrolled),
        R::NotForHosts(_) | R::Lasting(_) => problem(Code::InvalidBody).with("field", "permissions"),
        R::NoSecret => problem(Code::ApiKeyNotFound),
    }
}
