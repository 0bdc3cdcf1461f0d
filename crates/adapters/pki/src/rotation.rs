//! The steps that replace the certificate authority of a running cluster. Every member must load the new files before
//! the next step, so that all members always trust each other.

use crate::certificate::is_trusted;
use domain::Timestamp;
use rustls_pki_types::CertificateDer;

/// A step of the replacement. The steps are ordered as they run.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum RotationStep {
    /// Members trust a new authority in addition to the current one.
    NewAuthority,
    /// Members get certificates from the new authority.
    NewCertificates,
    /// Members no longer trust the former authority.
    DropFormer,
}

/// The next step. `authorities` are the trusted ones, the newest first; `members` are the certificate chains in use.
pub fn next(
    authorities: &[CertificateDer<'_>],
    members: &[Vec<CertificateDer<'_>>],
    now: Timestamp,
) -> RotationStep {
    match authorities {
        [] | [_] => RotationStep::NewAuthority,
        [newest, ..] if members.iter().all(|chain| is_trusted(chain, std::slice::from_ref(newest), now)) => {
            RotationStep::DropFormer
        }
        _ => RotationStep::NewCertificates,
    }
}
