//! The options that join tokens and trust rules share.

use crate::complete;
use crate::noun::scope;
use crate::output::{inert, label_terms};
use clap::Args;
use guardian_client::api::EntryAccessBody;
use guardian_toolkit::given_time::GivenTime;

/// The scope and the labels of the credentials.
#[derive(Args, Debug)]
pub struct EntryAccessArgs {
    /// Limit the access to this environment, as --env does. May be repeated
    #[arg(long = "only-env", value_name = "NAME", add = complete::environments())]
    pub environments: Vec<String>,
    /// Limit the access to configs with this key prefix. May be repeated
    #[arg(long = "only-prefix", value_name = "PREFIX")]
    key_prefixes: Vec<String>,
    /// Accept requests only from this network, such as 10.1.0.0/16. May be repeated
    #[arg(long = "only-network", value_name = "CIDR")]
    pub networks: Vec<String>,
    /// Label that the instances get. May be repeated
    #[arg(long = "label", value_name = "NAME=VALUE", value_parser = pair)]
    pub labels: Vec<(String, String)>,
    /// End of the access, such as 2027-01-31T00:00:00Z or 90d. Default: never
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future)]
    access_ends_at: Option<GivenTime>,
}

impl EntryAccessArgs {
    /// The environments and the key prefixes.
    pub fn scope(&self) -> (Option<Vec<String>>, Option<Vec<String>>) {
        (unless_empty(self.environments.clone()), unless_empty(self.key_prefixes.clone()))
    }

    pub fn ends_at(&self) -> Option<String> {
        self.access_ends_at.as_ref().map(|time| time.announce().to_owned())
    }
}

pub fn unless_empty(list: Vec<String>) -> Option<Vec<String>> {
    Some(list).filter(|list| !list.is_empty())
}

pub fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}

/// The cell of a table with the labels.
pub fn labels(access: &EntryAccessBody) -> String {
    inert(&label_terms(&access.labels).join(" "))
}

/// The cell of a table with the environments.
pub fn environments(access: &EntryAccessBody) -> String {
    scope::environments(access.environments.as_deref())
}

/// The cell of a table with the key prefixes.
pub fn prefixes(access: &EntryAccessBody) -> String {
    scope::limit(access.key_prefixes.as_deref())
}
