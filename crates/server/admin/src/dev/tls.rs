//! TLS for the clients of a development cluster: one certificate for this machine, issued by a dedicated CA.

use crate::cluster_files::{MemberPlan, SETTINGS_FILE};
use crate::private_file;
use adapter_pki::ClusterCa;
use adapter_system::SystemClock;
use application::ports::Clock as _;
use domain::ClusterId;
use guardian_settings::Settings;
use std::fs;
use std::path::Path;

/// The certificate of the authority, in the folder of the cluster. Its private key is not stored.
pub(super) const CA_FILE: &str = "tls/ca.pem";
/// The names of this machine.
const NAMES: [&str; 3] = ["localhost", "127.0.0.1", "::1"];

/// Creates the certificate, and adds it to the settings of every node.
pub(super) fn create(dir: &Path, cluster_id: &ClusterId, members: &[MemberPlan]) -> anyhow::Result<()> {
    let ca = ClusterCa::new(cluster_id, SystemClock.now())?;
    let own = ca.issue_server(&NAMES)?;
    fs::create_dir(dir.join("tls"))?;
    fs::write(dir.join(CA_FILE), &ca.credentials().cert_pem)?;
    // A join token pins the last certificate of the chain.
    fs::write(dir.join("tls/cert.pem"), format!("{}{}", own.cert_pem, ca.credentials().cert_pem))?;
    private_file::create(&dir.join("tls/key.pem"), own.key_pem.as_bytes())?;
    for member in members {
        let file = dir.join(&member.name).join(SETTINGS_FILE);
        let mut settings: Settings = toml::from_str(&user_files::fs::read_to_string(&file)?)?;
        "../tls/cert.pem".clone_into(&mut settings.http.tls.cert_file);
        "../tls/key.pem".clone_into(&mut settings.http.tls.key_file);
        fs::write(&file, toml::to_string(&settings)?)?;
    }
    Ok(())
}
