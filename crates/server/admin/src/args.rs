//! Arguments that several commands have.

use clap::Args;
use domain::ClusterId;
use std::path::PathBuf;

/// The sources of settings.
#[derive(Args, Debug)]
pub struct SettingsArgs {
    /// Settings file (TOML).
    #[arg(long, value_name = "FILE")]
    pub config: PathBuf,
    /// Overrides a setting of the file and the environment, such as `--set log.filter=debug`. May be repeated.
    #[arg(long = "set", value_name = "SECTION.KEY=VALUE", value_parser = assignment)]
    pub overrides: Vec<(String, String)>,
}

pub(crate) fn assignment(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("expected SECTION.KEY=VALUE")?;
    Ok((key.to_owned(), value.to_owned()))
}

pub(crate) fn cluster_id(text: &str) -> Result<ClusterId, String> {
    ClusterId::parse(text).map_err(|error| error.to_string())
}
