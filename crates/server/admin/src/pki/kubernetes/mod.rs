//! Commands that run in a pod, as Jobs of the Helm chart.
//!
//! `guardian pki kubernetes` creates the missing Secrets of a cluster and renews certificates. It renews in steps, and
//! leaves every pod enough time to load the files of each step. It never overwrites anything except certificates and
//! their keys, so it is safe to run at any time.

mod https;
#[cfg(test)]
mod tests;

use crate::terminal;
use adapter_kubernetes::{SecretsApi, ServiceAccount, StoredSecret};
use adapter_pki::certificate::{self, Certificate};
use adapter_pki::rotation::{self, RotationStep};
use adapter_pki::{ClusterCa, Credentials};
use adapter_security::{ApiKeyMint, RootKeyFiles, new_secrets, new_symmetric_key};
use adapter_system::SystemClock;
use anyhow::Context as _;
use application::ports::{Clock as _, KeyMint as _};
use clap::Args;
use domain::{ClusterId, Timestamp};
use rustls_pki_types::CertificateDer;
use std::path::Path;

const DAY_MS: i64 = 24 * 60 * 60 * 1000;
/// How long before their expiry certificates are renewed, in milliseconds.
const RENEWED_MS: i64 = 365 * DAY_MS;
/// Minimum time between two steps of a renewal, in milliseconds. Enough for every pod to receive the files of one step
/// before the next begins.
const SETTLED_MS: i64 = DAY_MS / 2;
/// The types of Secrets.
const OPAQUE: &str = "Opaque";
const TLS: &str = "kubernetes.io/tls";

/// `guardian pki kubernetes`.
#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of the command")]
pub struct KubernetesArgs {
    /// Prefix of the names of the Secrets.
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Cluster id, which is in the certificates.
    #[arg(long, value_name = "ID")]
    cluster_id: String,
    /// Leaves the certificates of the members to another tool, such as cert-manager.
    #[arg(long)]
    no_certificates: bool,
    /// Runs the next of the three steps that replace the authority now, such as after a leak. Needs neither the former
    /// key nor `NAME-ca`. Every pod must have logged `certificate replaced` since the previous step.
    #[arg(long, conflicts_with = "no_certificates")]
    rotate: bool,
    /// Adds a root key for secret values to `NAME-secrets`, unless it has one. Not for a Secret that another tool
    /// manages, which would remove the key again.
    #[arg(long, env = "GUARDIAN_ADD_ROOT_KEY")]
    add_root_key: bool,
    /// A name or an IP address of the certificate for clients, in `NAME-http-tls`. May be repeated. Default: no such
    /// certificate.
    #[arg(long = "https-name", value_name = "NAME")]
    https_names: Vec<String>,
    /// Refuses to create the first certificate for clients while the pod `NAME-0` serves plain HTTP.
    #[arg(long, requires = "https_names")]
    keep_scheme: bool,
}

/// Runs the command in a pod.
pub(crate) fn run(args: &KubernetesArgs) -> anyhow::Result<()> {
    let api = SecretsApi(ServiceAccount::of_pod()?);
    let secrets = ClusterSecrets {
        api: &api,
        name: &args.name,
        cluster_id: ClusterId::parse(&args.cluster_id)?,
        now: SystemClock.now(),
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        if args.rotate {
            terminal::print(match secrets.rotate().await? {
                RotationStep::NewAuthority => "Step 1 of 3: members also trust a new authority.",
                RotationStep::NewCertificates => {
                    "Step 2 of 3: members have a certificate from the new authority."
                }
                RotationStep::DropFormer => "Step 3 of 3: members trust only the new authority.",
            });
            return Ok(());
        }
        secrets.create_missing(args.add_root_key).await?;
        if !args.no_certificates {
            secrets.renew_certificates().await?;
        }
        if args.keep_scheme {
            secrets.refuse_new_scheme().await?;
        }
        if !args.https_names.is_empty() {
            secrets.renew_https(&args.https_names).await?;
        }
        Ok(())
    })
}

/// The Secrets of one cluster.
struct ClusterSecrets<'a> {
    api: &'a SecretsApi,
    name: &'a str,
    cluster_id: ClusterId,
    now: Timestamp,
}

impl ClusterSecrets<'_> {
    /// Creates the administrator key in `NAME-admin`. Stores the key's digest and the members' secrets in
    /// `NAME-secrets`.
    async fn create_missing(&self, with_root_key: bool) -> anyhow::Result<()> {
        let file_name = RootKeyFiles::file_name(1);
        let key = new_symmetric_key()?;
        let root_key = with_root_key.then_some((file_name.as_str(), key.as_str()));
        if let Some(secret) = self.api.get(&self.of("secrets")).await? {
            if with_root_key && secret.keys().all(|name| RootKeyFiles::number(name).is_none()) {
                let file_name = crate::root_key::next_name(None)?;
                self.api.change(&secret, &[(file_name.as_str(), key.as_str())]).await?;
                terminal::print(format_args!("Added {file_name} to the Secret {}", self.of("secrets")));
            }
            return Ok(());
        }
        // An earlier run may have been interrupted after it created the key.
        let key = if let Some(admin) = self.api.get(&self.of("admin")).await? {
            admin.text("api-key")?.to_owned()
        } else {
            let key = ApiKeyMint.mint().secret;
            self.create("admin", OPAQUE, &[("api-key", &key)]).await?;
            key
        };
        let digest = ApiKeyMint.digest(&key).context("the administrator key is malformed")?.to_string();
        let secrets = new_secrets()?;
        let mut entries: Vec<(&str, &str)> =
            secrets.iter().map(|(name, text)| (*name, text.as_str())).collect();
        entries.push(("admin-key-sha256", &digest));
        entries.extend(root_key);
        self.create("secrets", OPAQUE, &entries).await
    }

    /// Creates the certificate authority in `NAME-ca` and a certificate for all members in `NAME-peer-tls`. If they
    /// exist, does the next step of a renewal that is due.
    async fn renew_certificates(&self) -> anyhow::Result<()> {
        let ca = self.api.get(&self.of("ca")).await?;
        let peers = self.api.get(&self.of("peer-tls")).await?;
        let Some(peers) = peers else {
            let authority = if let Some(ca) = &ca {
                self.load(ca)?
            } else {
                let new = ClusterCa::new(&self.cluster_id, self.now)?;
                let Credentials { cert_pem, key_pem } = new.credentials();
                self.create("ca", OPAQUE, &[("ca.crt", &cert_pem), ("ca.key", &key_pem)]).await?;
                new
            };
            let trusted = authority.credentials().cert_pem;
            let own = authority.issue("*")?;
            let entries = [("ca.crt", &*trusted), ("tls.crt", &*own.cert_pem), ("tls.key", &*own.key_pem)];
            return self.create("peer-tls", TLS, &entries).await;
        };
        let Some(ca) = ca else {
            terminal::print(format_args!("{} has certificates from another CA", self.of("peer-tls")));
            return Ok(());
        };
        // A lost key is reported now, and not only when a renewal is due.
        self.load(&ca)?;
        if peers.text("ca.crt")? != ca.text("ca.crt")? {
            // An earlier run was interrupted after it had updated only one of the two Secrets.
            return self.change(&peers, &[("ca.crt", ca.text("ca.crt")?)], "the trusted authorities").await;
        }
        let Some(step) = due(&chain(ca.text("ca.crt")?)?, &chain(peers.text("tls.crt")?)?, self.now)? else {
            return Ok(());
        };
        self.take_step(step, &ca, &peers).await
    }

    /// Runs the next step of the authority's replacement, whether it is due or not.
    async fn rotate(&self) -> anyhow::Result<RotationStep> {
        let name = self.of("peer-tls");
        let peers =
            self.api.get(&name).await?.with_context(|| format!("the Secret {name} does not exist"))?;
        let trusted = chain(peers.text("ca.crt")?)?;
        let own = chain(peers.text("tls.crt")?)?;
        let Some(ca) = self.api.get(&self.of("ca")).await? else {
            let new = ClusterCa::replacing(&self.cluster_id, peers.text("ca.crt")?, self.now)?;
            let Credentials { cert_pem, key_pem } = new.credentials();
            self.create("ca", OPAQUE, &[("ca.crt", &cert_pem), ("ca.key", &key_pem)]).await?;
            self.change(&peers, &[("ca.crt", &cert_pem)], "the trusted authorities").await?;
            return Ok(RotationStep::NewAuthority);
        };

        // The step follows from what the members trust. That is written last, so an interrupted step is repeated.
        let can_issue = self.load(&ca).is_ok() && chain(ca.text("ca.crt")?)?.first() == trusted.first();
        let step =
            if can_issue { rotation::next(&trusted, &[own], self.now) } else { RotationStep::NewAuthority };
        self.take_step(step, &ca, &peers).await?;
        Ok(step)
    }

    async fn take_step(
        &self,
        step: RotationStep,
        ca: &StoredSecret,
        peers: &StoredSecret,
    ) -> anyhow::Result<()> {
        let authority = match step {
            RotationStep::NewAuthority => {
                ClusterCa::replacing(&self.cluster_id, peers.text("ca.crt")?, self.now)?
            }
            RotationStep::NewCertificates => {
                let own = self.load(ca)?.issue("*")?;
                let entries = [("tls.crt", &*own.cert_pem), ("tls.key", &*own.key_pem)];
                return self.change(peers, &entries, "the certificate of the members").await;
            }
            RotationStep::DropFormer => {
                let mut authority = self.load(ca)?;
                authority.drop_former();
                authority
            }
        };
        let Credentials { cert_pem, key_pem } = authority.credentials();
        self.change(ca, &[("ca.crt", &cert_pem), ("ca.key", &key_pem)], "the authority").await?;
        self.change(peers, &[("ca.crt", &cert_pem)], "the trusted authorities").await
    }

    fn load(&self, ca: &StoredSecret) -> anyhow::Result<ClusterCa> {
        let key = ca.text("ca.key").unwrap_or_default();
        let loaded = ClusterCa::load(&self.cluster_id, ca.text("ca.crt")?, key, self.now);
        loaded.ok().filter(ClusterCa::has_matching_key).with_context(|| {
            format!(
                "the Secret {} lacks the key of its authority. Replace the authority with --rotate",
                self.of("ca")
            )
        })
    }

    async fn create(&self, part: &str, kind: &str, entries: &[(&str, &str)]) -> anyhow::Result<()> {
        self.api.create(&self.of(part), kind, entries).await?;
        terminal::print(format_args!("Created the Secret {}", self.of(part)));
        Ok(())
    }

    async fn change(
        &self,
        secret: &StoredSecret,
        entries: &[(&str, &str)],
        what: &str,
    ) -> anyhow::Result<()> {
        self.api.change(secret, entries).await?;
        terminal::print(format_args!("Replaced {what}"));
        Ok(())
    }

    /// The name of a Secret.
    fn of(&self, part: &str) -> String {
        format!("{}-{part}", self.name)
    }
}

/// The step that is due, if any. The authority is replaced in steps. Between two steps, the pods need time to load the
/// files.
fn due(
    authorities: &[CertificateDer<'static>],
    members: &[CertificateDer<'static>],
    now: Timestamp,
) -> anyhow::Result<Option<RotationStep>> {
    let authority = Certificate::first(authorities)?;
    let own = Certificate::first(members)?;
    let is_settled = |certificate: &Certificate| now.0 - certificate.not_before.0 >= SETTLED_MS;
    let ends_soon = |certificate: &Certificate| certificate.not_after.0 - now.0 < RENEWED_MS;
    Ok(match rotation::next(authorities, &[members.to_vec()], now) {
        RotationStep::NewAuthority if ends_soon(&authority) => Some(RotationStep::NewAuthority),
        RotationStep::NewAuthority if ends_soon(&own) => Some(RotationStep::NewCertificates),
        RotationStep::NewCertificates if is_settled(&authority) => Some(RotationStep::NewCertificates),
        RotationStep::DropFormer if is_settled(&own) => Some(RotationStep::DropFormer),
        _ => None,
    })
}

fn chain(pem: &str) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    Ok(certificate::chain(Path::new("the Secret"), pem.as_bytes())?)
}
