//! The commands for everything except configs: `guardian NOUN VERB`.

pub mod access;
pub mod account;
pub mod alert;
pub mod api;
pub mod api_key;
pub mod audit;
pub mod audit_retention;
pub mod backup;
mod bundle;
pub mod change_request;
pub mod cluster;
pub mod context;
pub mod contract;
mod dependants;
pub mod enrolment;
pub mod environment;
pub mod group;
mod import_secrets;
pub mod instance;
pub mod invitation;
mod jobs;
mod key_overview;
mod limited;
pub mod login;
pub mod member;
mod offboarding;
pub mod organisation;
mod personal_data;
pub mod policy;
pub mod project;
mod project_deletion;
mod project_init;
mod protection;
mod purge;
pub mod role;
pub mod rollout;
pub mod schema;
mod scope;
mod secret_key;
mod secret_policy;
pub mod session;
mod shown_once;
pub mod transfer;
pub mod user;
mod user_lock;
pub mod webhook;

use clap::Args;
use futures_util::{StreamExt as _, TryStreamExt as _};
use guardian_client::api::List;
use guardian_client::api::operation::Holds;
use guardian_client::{Call, CallPrecondition, PAGE_SIZE_MAX};
use guardian_toolkit::failure::Result;
use serde::de::DeserializeOwned;

/// The name of something that a command reads, changes or deletes.
#[derive(Args, Clone, Debug)]
pub struct NameArg {
    /// Name, as the `list` command shows it
    pub name: String,
}

/// Sets the largest page size, so that reading a whole list needs few requests.
fn whole<Response>(call: Call<Response>) -> Call<Response> {
    call.query("page_size", PAGE_SIZE_MAX)
}

/// The first items of a list, at most `limit`.
async fn first<T: DeserializeOwned + Send + 'static>(
    call: Call<impl Holds<List<T>>>,
    limit: usize,
) -> Result<Vec<T>> {
    let pages = call.query("page_size", limit.clamp(1, PAGE_SIZE_MAX.into())).pages();
    Ok(pages.take(limit).try_collect().await?)
}

/// With `create_only`, asks the server to refuse a name that is in use.
fn creating<Response>(call: Call<Response>, create_only: bool) -> Call<Response> {
    if create_only { call.precondition(CallPrecondition::Absent) } else { call }
}

/// Asks the server to keep the stored value of each field that is marked `true`, so that a concurrent change to it is not
/// lost.
fn keeping<'a, Response>(
    call: Call<Response>,
    fields: impl IntoIterator<Item = (&'a str, bool)>,
) -> Call<Response> {
    let names: Vec<_> = fields.into_iter().filter_map(|(name, is_kept)| is_kept.then_some(name)).collect();
    if names.is_empty() { call } else { call.header("Guardian-Keep", names.join(",")) }
}
