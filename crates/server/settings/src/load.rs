//! Loads settings from their sources and refuses unknown keys.

use super::check::take_invalid;
use super::{Fault, ServerSettings, Settings, SettingsError};
use config::{Config, Environment, File, FileFormat};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;

/// The prefix of environment variables that contain settings, as in `GUARDIAN__SECTION__KEY`.
pub const ENV_PREFIX: &str = "GUARDIAN";
const SEPARATOR: &str = "__";

/// Loads and validates the settings of this process. `overrides` are keys and values with the highest
/// precedence.
pub fn load(file: &Path, overrides: &[(String, String)]) -> Result<ServerSettings, SettingsError> {
    load_with(file, None, overrides)
}

/// Like [`load`], but with the given environment variables. `None` uses those of the process.
pub fn load_with(
    file: &Path,
    environment: Option<BTreeMap<String, String>>,
    overrides: &[(String, String)],
) -> Result<ServerSettings, SettingsError> {
    let text = user_files::fs::read_to_string(file)
        .map_err(|error| SettingsError::NoFile(file.to_owned(), error))?;
    let environment = environment.unwrap_or_else(own_environment);
    let values = Environment::with_prefix(ENV_PREFIX)
        .prefix_separator(SEPARATOR)
        .separator(SEPARATOR)
        .source(Some(environment.clone().into_iter().collect()));
    let mut builder =
        Config::builder().add_source(File::from_str(&text, FileFormat::Toml)).add_source(values);
    for (key, value) in overrides {
        builder = builder.set_override(key, value.as_str()).map_err(SettingsError::Unreadable)?;
    }
    let merged = builder.build().map_err(SettingsError::Unreadable)?;
    let mut root = merged.cache;
    let mut faults = take_invalid(&mut root);
    let settings: Settings = root.try_deserialize().map_err(SettingsError::Unreadable)?;
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    match settings.validate(folder, &environment) {
        Ok(settings) if faults.is_empty() => Ok(settings),
        Ok(_) => Err(SettingsError::Faults(faults)),
        Err(others) => {
            // Invalid settings were removed above. They must not be reported a second time, as missing.
            let is_new = |fault: &Fault| faults.iter().all(|known| known.key != fault.key);
            let others: Vec<Fault> = others.into_iter().filter(is_new).collect();
            faults.extend(others);
            Err(SettingsError::Faults(faults))
        }
    }
}

/// The environment of this process; entries that are not Unicode are skipped.
fn own_environment() -> BTreeMap<String, String> {
    let text =
        |(name, value): (OsString, OsString)| Some((name.into_string().ok()?, value.into_string().ok()?));
    std::env::vars_os().filter_map(text).collect()
}
