//! The arguments of `guardian dev`.

use clap::Args;
use guardian_settings::PrometheusEntry;
use std::path::PathBuf;

/// `guardian dev`.
#[derive(Args, Debug)]
pub struct DevArgs {
    /// Number of nodes, 1 to 7. Default: 3 in a new folder, unchanged in an existing one.
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u16).range(1..=7))]
    pub nodes: Option<u16>,
    /// Data folder. An existing one is resumed with all its data.
    #[arg(long, value_name = "DIR", default_value = "./guardian-dev")]
    pub data_dir: PathBuf,
    /// HTTP port of the first node. The other nodes use the next ports. Each peer port is the HTTP port plus 1000.
    /// Default: 8080 in a new folder, unchanged in an existing one.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1024..=64_000))]
    pub port: Option<u16>,
    /// Serves HTTPS, with a certificate for this machine. The CA certificate is `tls/ca.pem` in the data folder. TLS
    /// can be turned on only when the folder is created.
    #[arg(long)]
    pub tls: bool,
    /// Adds the project `shop` of a small company, with services, schemas, users, a history and a protected `prod`.
    /// Runs 36 simulated instances there, for trying rollouts.
    #[arg(long)]
    pub demo: bool,
    /// Gives a new demo no policy, for tests that write to its `prod` directly.
    #[arg(long, hide = true, requires = "demo")]
    pub unprotected: bool,
    /// A Prometheus server that the checks of all rollouts may query, such as `main=http://127.0.0.1:9090`. May be
    /// repeated.
    #[arg(long, value_name = "NAME=URL", value_parser = PrometheusEntry::of_flag)]
    pub prometheus: Vec<PrometheusEntry>,
    /// Stops when this parent process exits.
    #[arg(long, hide = true, value_name = "PID")]
    pub die_with_parent: Option<i32>,
}
