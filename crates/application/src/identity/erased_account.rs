//! What remains of an account after its erasure.

use crate::error::Error;
use crate::ports::identity::ErasedAccount;
use domain::{Email, KeyLabel, Timestamp, UserId};

pub(super) fn erased_account(user: &UserId, at: Timestamp) -> Result<ErasedAccount, Error> {
    let email = Email::from_input(&format!("{user}@erased.invalid"));
    Ok(ErasedAccount {
        id: user.clone(),
        email: email.map_err(|fault| Error::Internal(Box::new(fault)))?,
        name: KeyLabel::parse("Erased user").expect("a constant label"),
        at,
    })
}
