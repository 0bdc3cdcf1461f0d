//! `guardian user lock`: shuts a user out, with or without the identity database.

use crate::invocation::Invocation;
use crate::output::note;
use guardian_client::api::{Code, UserLockBody, operations};
use guardian_toolkit::failure::Result;

pub async fn run(invocation: &Invocation, user: &str) -> Result {
    let id = super::user::id(invocation, user).await.map_err(|failure| match failure.code {
        Some(Code::IdentityUnavailable) => failure
            .during(format_args!("cannot look up {user}"))
            .advise("name the user by id; `guardian log -o json` shows it for each of the user's changes"),
        _ => failure,
    })?;
    let id = id.strip_prefix("user:").unwrap_or(&id);

    let lock: UserLockBody = invocation.request(operations::lock_user(id))?.json().await?;
    // An address has just been looked up.
    if !lock.verified && !user.contains('@') {
        note(&format!(
            "warning: the identity database did not respond, so check that {id} is the user's whole id"
        ));
    }
    invocation
        .out
        .value(&lock, id, || format!("Locked {user}. The API keys that the user created stay valid."))
}
