//! The warnings about a change, in bodies and in headers.

use crate::times::rfc3339;
use application::{ChangeWarning, StoppedRequests, WarningCode};
use guardian_api::{ImpactBody, StoppedRequestBody, WarningBody};

/// Proxies limit the size of the headers of a response, some to 4 KiB.
const HEADERS_MAX: usize = 10;
const HEADER_BYTES_MAX: usize = 2048;

pub(crate) fn warning_bodies(warnings: &[ChangeWarning]) -> Vec<WarningBody> {
    let body = |warning: &ChangeWarning| WarningBody {
        code: warning.code.as_str().to_owned(),
        message: warning.message.clone(),
        environment: warning.environment.as_ref().map(ToString::to_string),
        key: warning.key.as_ref().map(ToString::to_string),
        stopped: match warning.stopped {
            Some(StoppedRequests::One { number, not_before, unless_aborted }) => {
                Some(StoppedRequestBody { id: number, not_before: not_before.map(rfc3339), unless_aborted })
            }
            _ => None,
        },
        stopped_total: if let Some(StoppedRequests::Total(total)) = warning.stopped {
            Some(total)
        } else {
            None
        },
    };
    warnings.iter().map(body).collect()
}

pub(crate) fn impact_with_warnings(impact: &domain::Impact, warnings: &[ChangeWarning]) -> ImpactBody {
    ImpactBody {
        warnings: warnings.iter().map(|warning| warning.message.clone()).collect(),
        warning_details: warning_bodies(warnings),
        ..super::policy::impact_body(impact)
    }
}

/// The warnings that fit into headers. A last one counts the others, and has their code if they share one.
pub(crate) fn header_warnings(warnings: &[ChangeWarning]) -> Vec<ChangeWarning> {
    let mut bytes = 0;
    let fitting = warnings.iter().take(HEADERS_MAX).take_while(|warning| {
        bytes += warning.message.len();
        bytes <= HEADER_BYTES_MAX
    });
    let mut listed: Vec<_> = fitting.cloned().collect();

    let rest = &warnings[listed.len()..];
    if let Some(first) = rest.first() {
        let mut codes: Vec<_> = rest.iter().map(|warning| warning.code.as_str()).collect();
        codes.dedup();
        let code = if codes.len() == 1 { first.code } else { WarningCode::Incomplete };
        listed.push(ChangeWarning::new(code, format!("and {} more: {}", rest.len(), codes.join(", "))));
    }
    listed
}
