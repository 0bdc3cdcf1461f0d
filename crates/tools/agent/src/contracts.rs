//! Registers the contracts of the application: what it can read, so that the cluster refuses other documents.

use super::settings::ContractSettings;
use guardian_client::Client;
use guardian_client::api::{ContractPut, Document, operations};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::output::note;
use guardian_toolkit::pauses::doubling;
use std::path::Path;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// The pauses after a failed registration.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_mins(1);

/// A contract from the settings.
#[derive(Clone, Debug)]
pub struct AgentContract {
    environment: String,
    key: String,
    consumer: String,
    schema: Document,
}

impl AgentContract {
    /// Reads the schema, whose path is relative to `folder`.
    pub fn read(settings: ContractSettings, default_environment: &str, folder: &Path) -> Result<Self> {
        let ContractSettings { key, consumer, schema, environment } = settings;
        let schema = guardian_toolkit::document::file(&folder.join(schema))
            .map_err(|failure| failure.during(format!("the contract of {key}")))?;
        let environment = environment.unwrap_or_else(|| default_environment.to_owned());
        Ok(Self { environment, key, consumer, schema })
    }

    /// Tries until the contract is registered. A refusal is logged once.
    pub async fn register(self, client: watch::Receiver<Client>, project: String) {
        let Self { environment, key, consumer, schema } = self;
        let mut body = ContractPut::new(schema);
        body.permanent = Some(false);
        let name = format!("the contract {consumer} of {environment}/{key}");
        let mut logged = None;
        for pause in doubling(RETRY_MIN, RETRY_MAX) {
            let environment = client.borrow().environment(&project, &environment);
            let call = environment.request(operations::put_contract(&key, &consumer, &body));
            let Err(error) = call.send().await else {
                return note(&format!("{name} is registered"));
            };
            if !error.is_temporary() && logged.replace(error.code()) != Some(error.code()) {
                note(&Failure::from(error).during(format!("{name} is not registered")).to_string());
            }
            sleep(pause).await;
        }
    }
}
