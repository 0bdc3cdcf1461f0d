//! Errors in settings. They name the key and the limit, never a value that may be secret.

use adapter_security::SecretSource;
use secrecy::{ExposeSecret as _, SecretString};
use std::fmt;
use std::path::{Path, PathBuf};

/// One invalid setting.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Fault {
    /// The key, such as `http.listen`.
    pub key: String,
    /// What is wrong with the value.
    pub message: String,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.key, self.message)
    }
}

/// Collects errors of settings.
#[derive(Debug, Default)]
pub(crate) struct Faults(pub(crate) Vec<Fault>);

impl Faults {
    pub(crate) fn add(&mut self, key: impl Into<String>, message: impl Into<String>) {
        self.0.push(Fault { key: key.into(), message: message.into() });
    }

    /// Unwraps a result, or adds its error.
    pub(crate) fn check<T, E: fmt::Display>(&mut self, key: &str, result: Result<T, E>) -> Option<T> {
        result.map_err(|error| self.add(key, error.to_string())).ok()
    }

    /// Reads a file, or adds the error.
    pub(crate) fn file(&mut self, key: &str, folder: &Path, name: &str) -> Option<Vec<u8>> {
        let path = folder.join(name);
        let read = user_files::fs::read_pem(&path);
        self.check(key, read.map_err(|error| format!("{} cannot be read: {error}", path.display())))
    }
}

/// Reads a secret from a file and trims surrounding whitespace.
pub(crate) fn secret(faults: &mut Faults, key: &str, name: &str, folder: &Path) -> Option<SecretString> {
    match SecretSource::file(key, &folder.join(name)).read() {
        Ok(text) if text.expose_secret().is_empty() => {
            faults.add(key, format!("{} is empty", folder.join(name).display()));
            None
        }
        Ok(text) => Some(text),
        Err(fault) => {
            faults.add(key, format!("{:#}", anyhow::Error::new(fault)));
            None
        }
    }
}

/// Why the settings cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// The file, the environment or a flag cannot be parsed.
    #[error("cannot parse the settings")]
    Unreadable(#[source] config::ConfigError),
    /// The file cannot be read.
    #[error("cannot read the settings file {0}")]
    NoFile(PathBuf, #[source] std::io::Error),
    /// All invalid settings.
    #[error("invalid settings:{}", lines(.0))]
    Faults(Vec<Fault>),
}

fn lines(faults: &[Fault]) -> String {
    faults.iter().flat_map(|fault| ["\n  ".to_owned(), fault.to_string()]).collect()
}
