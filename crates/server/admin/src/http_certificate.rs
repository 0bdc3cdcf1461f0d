//! The certificates with which members serve HTTPS: from a file of the operator, or from an authority in the folder of
//! the cluster. This authority is not that of the peers, so it can outlive the cluster, as in a restore.

use crate::authority_files::{self, AuthorityFiles};
use crate::private_file;
use adapter_pki::certificate;
use adapter_pki::{ClusterCa, Credentials};
use adapter_system::SystemClock;
use anyhow::{Context as _, ensure};
use application::ports::Clock as _;
use clap::Args;
use domain::ClusterId;
use guardian_settings::Settings;
use reqwest::Url;
use rustls::client::verify_server_name;
use rustls::server::ParsedCertificate;
use rustls_pki_types::{CertificateDer, ServerName};
use std::fs;
use std::path::{Path, PathBuf};

/// Stands for the cluster id in the name of the authority, which may outlive the cluster.
pub(crate) const AUTHORITY_NAME: &str = "https";
/// The common name of every such authority.
const AUTHORITY_SUBJECT: &str = "Guardian cluster https";
/// The files of the authority, in the folder of the cluster.
pub(crate) const CA_FILE: &str = "ca/http-ca.pem";
const CA_KEY_FILE: &str = "ca/http-ca.key";
/// The names that every certificate has beside the host of its member, one on each line.
pub(crate) const NAMES_FILE: &str = "ca/http-names.txt";
/// The files in the folder of a member.
pub(crate) const CERT_FILE: &str = "tls/http-cert.pem";
pub(crate) const KEY_FILE: &str = "tls/http-key.pem";

/// A certificate for clients that the operator already has.
#[derive(Args, Debug, Default)]
pub struct HttpCertificateArgs {
    /// Serves HTTPS with this certificate chain (PEM). It must be valid for the host in each `API_URL`.
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub tls_cert: Option<PathBuf>,
    /// The private key of --tls-cert (PEM).
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    pub tls_key: Option<PathBuf>,
}

impl HttpCertificateArgs {
    /// Puts the certificate into the folder of a member, and into its settings. Without a file of the operator, the
    /// authority in `dir` issues one.
    pub(crate) fn write(&self, dir: &Path, folder: &Path, settings: &mut Settings) -> anyhow::Result<()> {
        let url = own_url(settings)?;
        ensure!(
            url.scheme() == "https",
            "with TLS, the URL of a member must begin with https://, unlike {url}"
        );
        fs::create_dir_all(folder.join("tls"))?;
        if let (Some(cert), Some(key)) = (&self.tls_cert, &self.tls_key) {
            check_host(cert, settings)?;
            private_file::copy(cert, &folder.join(CERT_FILE))?;
            private_file::copy(key, &folder.join(KEY_FILE))?;
        } else {
            let own = issue(dir, settings)?;
            fs::write(folder.join(CERT_FILE), own.cert_pem)?;
            private_file::create(&folder.join(KEY_FILE), own.key_pem.as_bytes())?;
        }
        CERT_FILE.clone_into(&mut settings.http.tls.cert_file);
        KEY_FILE.clone_into(&mut settings.http.tls.key_file);
        Ok(())
    }
}

/// Creates the authority in the folder of a cluster, or copies it from the folder `earlier`. Every certificate will have
/// these `names` too.
pub(crate) fn create_authority(dir: &Path, earlier: Option<&Path>, names: &[String]) -> anyhow::Result<()> {
    for name in names {
        let host = name.strip_prefix("*.").unwrap_or(name);
        ensure!(
            ServerName::try_from(host).is_ok(),
            "--tls-name {name} is neither a host name nor an IP address"
        );
    }
    fs::write(dir.join(NAMES_FILE), names.join("\n"))?;
    if let Some(earlier) = earlier {
        for file in [CA_FILE, CA_KEY_FILE] {
            private_file::copy(&earlier.join(file.trim_start_matches("ca/")), &dir.join(file))?;
        }
        return Ok(());
    }
    let authority = ClusterCa::new(&ClusterId::parse(AUTHORITY_NAME)?, SystemClock.now())?.credentials();
    fs::write(dir.join(CA_FILE), authority.cert_pem)?;
    Ok(private_file::create(&dir.join(CA_KEY_FILE), authority.key_pem.as_bytes())?)
}

/// The files of the authority in the folder of a cluster.
pub(crate) fn authority(dir: &Path) -> anyhow::Result<AuthorityFiles> {
    Ok(AuthorityFiles::new(dir, CA_FILE, ClusterId::parse(AUTHORITY_NAME)?))
}

/// The certificate (PEM) of the authority that issued the certificate of the member in `folder`, valid or expired.
/// `None` if the member has no certificate, or one of the operator. Works without the files of the authority.
pub(crate) fn issuer(dir: &Path, folder: &Path) -> anyhow::Result<Option<String>> {
    let file = folder.join(CERT_FILE);
    if !file.try_exists()? {
        return Ok(None);
    }
    let own = chain(&file)?;
    let valid_at = certificate::Certificate::first(&own)?.not_after;

    let candidates = authority_files::read(&file)? + &authority(dir)?.pem()?.unwrap_or_default();
    for pem in certificate::pem_blocks(&candidates) {
        let candidate = certificate::chain(&dir.join(CA_FILE), pem.as_bytes())?;
        if certificate::Certificate::first(&candidate)?.names == [AUTHORITY_SUBJECT]
            && certificate::is_trusted(&own, &candidate, valid_at)
        {
            return Ok(Some(pem));
        }
    }
    Ok(None)
}

/// Issues a certificate for the member with these settings. The chain ends with the authority, so that join tokens can
/// pin it.
pub(crate) fn issue(dir: &Path, settings: &Settings) -> anyhow::Result<Credentials> {
    let mut ca = authority(dir)?.load(SystemClock.now())?;
    // During a rotation, the chain must not end with a former authority.
    ca.drop_former();
    let host = own_host(settings)?;
    let shared = authority_files::read(&dir.join(NAMES_FILE))?;
    let names: Vec<&str> = [host.as_str()].into_iter().chain(shared.split_whitespace()).collect();
    let own = ca.issue_server(&names)?;
    Ok(Credentials { cert_pem: own.cert_pem + &ca.credentials().cert_pem, ..own })
}

/// Fails unless the certificate in a file is valid for the host in the URL of the member with these settings.
pub(crate) fn check_host(file: &Path, settings: &Settings) -> anyhow::Result<()> {
    let chain = chain(file)?;
    let host = own_host(settings)?;
    let first = ParsedCertificate::try_from(chain.first().context("there is no certificate")?)?;
    let is_valid = verify_server_name(&first, &ServerName::try_from(host.as_str())?).is_ok();
    ensure!(is_valid, "the certificate is not valid for {host}, the host of {}", settings.node.name);
    Ok(())
}

pub(crate) fn chain(file: &Path) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let pem = user_files::fs::read_pem(file).with_context(|| format!("{} cannot be read", file.display()))?;
    Ok(certificate::chain(file, &pem)?)
}

fn own_url(settings: &Settings) -> anyhow::Result<Url> {
    let listed = settings.cluster.members.iter().find(|member| member.name == settings.node.name);
    Url::parse(listed.map_or(&settings.node.api_url, |own| &own.api_url)).context("the member has no URL")
}

fn own_host(settings: &Settings) -> anyhow::Result<String> {
    let url = own_url(settings)?;
    Ok(url.host_str().context("the URL of the member has no host")?.trim_matches(['[', ']']).to_owned())
}
