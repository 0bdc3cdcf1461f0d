//! The requests of earlier commits that still wait for their approval, although their files have changed again. Once
//! approved, they would start by themselves, and bring values that the folder no longer has.

use crate::output::note;
use guardian_client::ProjectClient;
use guardian_client::api::{FileMarkBody, operations};
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;

/// By the id of each request, a config whose file has changed.
#[derive(Debug, Default)]
pub struct OutdatedRequests(BTreeMap<u64, String>);

impl OutdatedRequests {
    /// Adds the requests for this config that have another file than the one with this digest.
    pub fn add(&mut self, environment: &str, mark: &FileMarkBody, digest: Option<&str>) {
        for proposed in mark.proposed.iter().filter(|proposed| proposed.digest.as_deref() != digest) {
            self.0.entry(proposed.change_request).or_insert_with(|| format!("{environment}/{}", mark.key));
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Says what [`Self::withdraw`] would do.
    pub fn announce(&self) {
        for (id, config) in &self.0 {
            note(&format!(
                "`apply` withdraws change request {id}, because the file of {config} has changed since."
            ));
        }
    }

    /// Leaves out the request that the new one replaces.
    pub async fn withdraw(&self, project: &ProjectClient, replaced: Option<u64>) -> Result {
        for (id, config) in self.0.iter().filter(|(id, _)| Some(**id) != replaced) {
            let reason = format!("the file of {config} has changed since");
            let call = project.request(operations::withdraw_change(*id)).query("message", &reason);
            call.send().await.map_err(|error| {
                Failure::from(error).during(format_args!("withdrawing change request {id}"))
            })?;
            note(&format!("Withdrew change request {id}, because {reason}."));
        }
        Ok(())
    }
}
