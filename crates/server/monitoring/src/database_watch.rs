//! Watches the identity database: whether it is usable, why not, and whether its address has changed.

use adapter_security::{SecretRule, SecretSource};
use adapter_sql::{Database, DatabaseSettings, OpenError};
use guardian_settings::IdentitySettings;
use secrecy::{ExposeSecret as _, SecretString};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Logs each problem of the database once, with its cause.
#[derive(Clone, Debug)]
pub struct DatabaseWatch {
    /// Whether the last check succeeded.
    pub reachable: Arc<AtomicBool>,
    /// Why the last check failed.
    cause: Option<String>,
    /// `identity.database_file`, if it names a server.
    file: Option<PathBuf>,
    url: SecretString,
    /// Why the file was last refused.
    file_fault: Option<String>,
}

impl DatabaseWatch {
    pub fn new(settings: &IdentitySettings) -> Self {
        Self {
            reachable: Arc::new(AtomicBool::new(true)),
            cause: None,
            file: settings.database_file.clone().filter(|_| !settings.database.is_file()),
            url: settings.database.url.clone(),
            file_fault: None,
        }
    }

    /// Applies a changed address, and returns whether the database is usable.
    pub async fn check(&mut self, database: &Database) -> bool {
        let fault = self.follow_file(database).err().map(|error| format!("{error:#}"));
        if let Some(error) = fault.as_deref().filter(|_| fault != self.file_fault) {
            tracing::warn!(error, "identity.database_file not applied: the previous address stays in use");
        }
        self.file_fault = fault;
        match database.ping().await {
            Ok(()) => {
                self.reachable.store(true, Ordering::Relaxed);
                if self.cause.take().is_some() {
                    tracing::info!("identity database available again");
                }
            }
            Err(error) => self.failed(error),
        }
        self.cause.is_none()
    }

    /// Marks the database as unusable, and logs the cause if it is new.
    pub fn failed(&mut self, error: OpenError) {
        self.reachable.store(false, Ordering::Relaxed);
        let cause = format!("{:#}", anyhow::Error::new(error));
        if self.cause.as_ref() != Some(&cause) {
            tracing::error!(error = cause, "identity database not available: users cannot sign in");
            self.cause = Some(cause);
        }
    }

    fn follow_file(&mut self, database: &Database) -> anyhow::Result<()> {
        let Some(file) = &self.file else { return Ok(()) };
        let url = SecretSource::file("identity.database_file", file).read()?;
        if url.expose_secret() == self.url.expose_secret() {
            return Ok(());
        }
        if let Some(rule) = SecretRule::of_encoding(url.expose_secret()) {
            anyhow::bail!("{rule}");
        }
        database.change_url(url.clone())?;
        tracing::info!("address of the identity database replaced");
        if let Some(weakness) = DatabaseSettings::new(url.clone()).warning() {
            tracing::warn!("identity.database_file: {weakness}");
        }
        self.url = url;
        Ok(())
    }
}
