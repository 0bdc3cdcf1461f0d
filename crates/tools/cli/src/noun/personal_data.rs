//! `guardian user export`, `guardian account export` and `guardian user erase`.

use super::{offboarding, whole};
use crate::invocation::Invocation;
use crate::output::pretty_json;
use crate::prompt;
use clap::Args;
use guardian_client::api::operation::{ApiRequest, InCluster};
use guardian_client::api::{PersonalDataBody, UpdatedUserBody, operations};
use guardian_toolkit::failure::Result;

/// `guardian user erase`.
#[derive(Args, Debug)]
pub struct EraseArgs {
    /// E-mail address or id
    pub(super) user: String,
    /// Also revoke the API keys, join tokens and trust rules that the user created
    #[arg(long)]
    revoke_api_keys: bool,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

/// Prints all pages of an export as one document.
pub async fn export(invocation: &Invocation, request: ApiRequest<InCluster, PersonalDataBody>) -> Result {
    let call = whole(invocation.request(request)?);
    let mut all: PersonalDataBody = call.clone().json().await?;
    while !all.next_page_token.is_empty() {
        let page: PersonalDataBody = call.clone().query("page_token", &all.next_page_token).json().await?;
        all.audit.extend(page.audit);
        all.next_page_token = page.next_page_token;
    }
    if invocation.out.is_text() {
        return invocation.out.data(&pretty_json(&all)?);
    }
    invocation.out.value(&all, &all.user.id, String::new)
}

pub async fn erase(invocation: &Invocation, id: &str, args: &EraseArgs) -> Result {
    let EraseArgs { user, revoke_api_keys, yes } = args;
    prompt::confirm(&format!("Erase the name, addresses and credentials of {user} for good?"), *yes)?;
    let before = offboarding::before_revocation(invocation, id, *revoke_api_keys).await;
    let call = invocation.request(operations::erase_user(id))?;
    let erased: UpdatedUserBody =
        call.query_if("revoke_api_keys", revoke_api_keys.then_some(true)).json().await?;
    invocation.out.value(&erased, id, || {
        let done = format!("Erased {user}. The id stays: {id}. For what else remains, see docs/access.md#personal-data");
        match erased.api_keys.as_ref().map_or(0, |keys| keys.active.len() as u64 + keys.more) {
            0 => done,
            left => format!(
                "{done}\nValid API keys that the user created: {left}. Revoke them: guardian user erase {id} --revoke-api-keys"
            ),
        }
    })?;
    offboarding::note_rest(invocation, id, &before, &[]).await;
    Ok(())
}
