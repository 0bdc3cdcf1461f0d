//! The e-mail address that a user enters to sign in, and the stored addresses that it can stand for.
//!
//! The release of format 1 stored addresses in Unicode lower case, without normalisation, and accepted invisible
//! characters. These accounts can still sign in. Only the password step uses the additional forms: it selects one
//! account and checks that account's password. Registration, invitations and providers use the canonical form alone.

use domain::{Email, EmailError};

/// An address as entered at a sign-in.
#[derive(Clone, Debug)]
pub struct SignInEmail {
    /// The more exact forms, without `most_folded`.
    preferred: Vec<Email>,
    most_folded: Email,
}

impl SignInEmail {
    /// Fails if no release could have stored an address for this text.
    pub fn parse(text: &str) -> Result<Self, EmailError> {
        // The exact form is first, so that each account is always reached by its stored address, whichever
        // similar addresses others register.
        let mut preferred: Vec<Email> = [
            Email::parse(&text.to_ascii_lowercase()).ok(),
            Email::from_input(text).ok(),
            Email::parse(&text.to_lowercase()).ok(),
        ]
        .into_iter()
        .flatten()
        .collect();
        preferred.dedup();
        let most_folded = preferred.pop().ok_or(EmailError)?;
        Ok(Self { preferred, most_folded })
    }

    /// The addresses to look up, at most three. The first that exists is the account. An ASCII address has one form.
    pub(super) fn forms(&self) -> impl Iterator<Item = &Email> {
        self.preferred.iter().chain([&self.most_folded])
    }

    /// The last form. It names the throttle if there is no account.
    pub(super) fn most_folded(&self) -> &Email {
        &self.most_folded
    }
}
