//! An earlier state of an environment, by revision or by time.

use crate::output::parse_time;
use crate::secret::sealed_content;
use futures_util::StreamExt as _;
use guardian_client::api::{Code, ConfigItem, Document, EnvironmentBody, HistoryItem, List, operations};
use guardian_client::{Call, EnvironmentClient, PAGE_SIZE_MAX};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;
use std::collections::BTreeSet;
use std::fmt;

/// The state after the last change at or before a revision or a time.
#[derive(Clone, Debug)]
pub enum EarlierState {
    Revision(u64),
    Time(GivenTime),
}

impl EarlierState {
    /// Parses an argument. A bare number is a revision.
    pub fn parse(text: &str) -> std::result::Result<Self, String> {
        match text.trim().parse() {
            Ok(revision) => Ok(Self::Revision(revision)),
            Err(_) => GivenTime::past(text).map(Self::Time),
        }
    }

    /// An argument that names this state at any later time.
    pub fn argument(&self) -> String {
        match self {
            Self::Revision(revision) => revision.to_string(),
            Self::Time(time) => time.timestamp().to_owned(),
        }
    }

    /// Makes a call read this state.
    pub fn read<Response>(&self, call: Call<Response>) -> Call<Response> {
        match self {
            // No revision is earlier than 1, and that one has no configs.
            Self::Revision(revision) => call.query("revision", revision.max(&1)),
            Self::Time(time) => call.query("at", time.timestamp()),
        }
    }

    /// Whether the change is a part of this state.
    pub fn includes(&self, change: &HistoryItem) -> bool {
        self.has_reached(change.revision, &change.created_at)
    }

    /// This state, or the first state of an environment that did not exist yet.
    pub async fn or_creation(&self, environment: &EnvironmentClient) -> Self {
        match creation(environment).await {
            Some(made) if !self.has_reached(made.revision, &made.created_at) => Self::Revision(made.revision),
            _ => self.clone(),
        }
    }

    /// Fails if the environment did not exist yet at this time. The server checks a revision.
    pub async fn require_created(&self, environment: &EnvironmentClient) -> Result {
        if matches!(self, Self::Revision(_)) {
            return Ok(());
        }
        let EnvironmentBody { revision, created_at, .. } =
            environment.request(operations::get_environment()).json().await?;
        if self.has_reached(revision, &created_at) {
            return Ok(());
        }
        let message = format!(
            "{} was created at {created_at}, so a rollback to {self} would only delete its configs; nothing was rolled back",
            environment.name()
        );
        Err(Failure::usage(message).advise(format!("give a later time; to delete them, use --to {revision}")))
    }

    fn has_reached(&self, revision: u64, timestamp: &str) -> bool {
        match self {
            Self::Revision(own) => revision <= *own,
            Self::Time(own) => parse_time(timestamp).is_some_and(|time| time <= own.instant()),
        }
    }

    /// A revision at which the environment's own layers had this state.
    pub async fn revision(&self, environment: &EnvironmentClient) -> Result<u64> {
        if let Self::Revision(revision) = self {
            return Ok(*revision);
        }
        let own = || configs(environment).query("layer", "own");
        let then: Vec<ConfigItem> = self.read(own()).pages().all().await?;
        let mut newest =
            environment.request(operations::get_environment()).json::<EnvironmentBody>().await?.revision;
        newest = then.iter().map(|config| config.meta.revision).fold(newest, u64::max);
        // The last change before that time may have deleted a config, which is then missing from `then`. So also search
        // the history of the configs that did not exist at that time.
        let existed: BTreeSet<&String> = then.iter().map(|config| &config.meta.key).collect();
        let mut now: Vec<ConfigItem> = own().pages().all().await?;
        now.extend(configs(environment).query("deleted", true).pages::<ConfigItem>().all().await?);
        // A config with only one version was never deleted.
        for config in
            now.iter().filter(|config| config.meta.version > 1 && !existed.contains(&config.meta.key))
        {
            let last = self.version(environment, &config.meta.key).await?;
            newest = newest.max(last.map_or(0, |last| last.revision));
        }
        Ok(newest)
    }

    /// The version that the environment's own layer had in this state, which may be a deletion.
    pub async fn version(&self, environment: &EnvironmentClient, key: &str) -> Result<Option<HistoryItem>> {
        let mut versions = environment.history(key);
        while let Some(version) = versions.next().await.transpose()? {
            if self.includes(&version) {
                return Ok(Some(version));
            }
        }
        Ok(None)
    }
}

impl fmt::Display for EarlierState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Revision(revision) => write!(f, "revision {revision}"),
            Self::Time(time) => f.write_str(time.timestamp()),
        }
    }
}

/// The record of the environment, with the revision and the time of its creation; `None` if it cannot be read.
pub async fn creation(environment: &EnvironmentClient) -> Option<EnvironmentBody> {
    environment.request(operations::get_environment()).json().await.ok()
}

/// The call that lists the configs of an environment.
pub fn configs(environment: &EnvironmentClient) -> Call<List<ConfigItem>> {
    environment.request(operations::list_configs()).query("page_size", PAGE_SIZE_MAX)
}

/// The effective document in an earlier state, or now; `None` if there is none.
pub async fn document(
    environment: &EnvironmentClient,
    key: &str,
    state: Option<&EarlierState>,
) -> Result<Option<Document>> {
    let call = environment.request(operations::get_config_content(key));
    match sealed_content(state.into_iter().fold(call, |call, state| state.read(call))).await {
        Ok(document) => Ok(Some(document)),
        Err(error) if error.code() == Some(Code::ConfigNotFound) => Ok(None),
        Err(error) => Err(error.into()),
    }
}
