//! The options of `guardian import --from` that depend on the source system.

use clap::{Args, ValueEnum};
use guardian_toolkit::failure::{Failure, Result};
use user_files::EnvReferences;

/// The source system of an import.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum System {
    /// etcd 3.
    Etcd,
    /// Consul KV.
    Consul,
    /// A folder with one file per config.
    Dir,
    /// A folder of Spring Cloud Config.
    Spring,
    /// A file of flagd.
    Flagd,
}

/// What an import does with a value that is not text.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum BinaryHandling {
    /// Leave it out
    Skip,
    /// Import it as a string in Base64
    Base64,
}

/// The flags for single source systems.
#[derive(Args, Debug)]
pub struct MigrationOptions {
    /// With --from spring: the profiles, such as qa,prod,prod+eu. Default: a guess
    #[arg(long, requires = "from", value_name = "NAMES", value_delimiter = ',')]
    pub profiles: Option<Vec<String>>,
    /// With --from spring: the search-paths of the server, such as 'config/*' or '{application}'
    #[arg(
        long,
        requires = "from",
        conflicts_with = "strip_prefix",
        value_name = "PATHS",
        value_delimiter = ','
    )]
    pub search_paths: Vec<String>,
    /// With --from spring: copy the values of application.yml into every config
    #[arg(long, requires = "from")]
    pub merge_shared: bool,
    /// With --from dir: also import .env files
    #[arg(long, requires = "from")]
    pub dotenv: bool,
    /// With --dotenv: expand or keep ${NAME}. A copy of a secret is sealed with it
    #[arg(long, requires = "dotenv", value_name = "HOW")]
    pub variables: Option<EnvReferences>,
    /// With --from dir: import files of other types as strings
    #[arg(long, requires = "from")]
    pub text: bool,
    /// With --from: go on if a value is not text: skip or base64
    #[arg(long, requires = "from", value_enum, value_name = "HOW", hide_possible_values = true)]
    pub binary: Option<BinaryHandling>,
}

impl MigrationOptions {
    /// Refuses an option that would have no effect.
    pub fn check(&self, system: System) -> Result {
        let is_spring = system == System::Spring;
        let is_dir = system == System::Dir;
        let has_bytes = self.text || matches!(system, System::Etcd | System::Consul);
        let rules = [
            (self.profiles.is_some() && !is_spring, "--profiles needs --from spring"),
            (!self.search_paths.is_empty() && !is_spring, "--search-paths needs --from spring"),
            (self.merge_shared && !is_spring, "--merge-shared needs --from spring"),
            (self.dotenv && !is_dir, "--dotenv needs --from dir"),
            (self.text && !is_dir, "--text needs --from dir"),
            (self.binary.is_some() && !has_bytes, "--binary needs --from etcd, --from consul or --text"),
        ];
        rules.iter().find(|(is_broken, _)| *is_broken).map_or(Ok(()), |(_, rule)| Err(Failure::usage(*rule)))
    }
}
