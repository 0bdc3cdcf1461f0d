//! The certificate with which the pods serve HTTPS. Clients keep copies of its authority, so that is never replaced
//! unasked.

use super::{ClusterSecrets, OPAQUE, RENEWED_MS, TLS, chain};
use crate::http_certificate::AUTHORITY_NAME;
use crate::terminal;
use adapter_pki::certificate::{self, Certificate};
use adapter_pki::{ClusterCa, Credentials};
use anyhow::{Context as _, bail, ensure};
use domain::ClusterId;

impl ClusterSecrets<'_> {
    /// Fails if a first certificate would move a running cluster from HTTP to HTTPS. A tool that only renders the chart
    /// cannot tell an upgrade from an installation. Without the certificate, its update ends at the first pod.
    pub(super) async fn refuse_new_scheme(&self) -> anyhow::Result<()> {
        let is_first = self.api.get(&self.of("http-tls")).await?.is_none();
        // An update replaces this pod last.
        if is_first && self.api.0.is_probed_without_tls(&self.of("0")).await? {
            bail!(
                "this cluster serves plain HTTP, and its clients could not connect after a change to HTTPS. Set the \
                 chart's value http.scheme to http to keep it, or to https to change it"
            );
        }
        Ok(())
    }

    /// Creates the authority in `NAME-http-ca`, and a certificate for these names in `NAME-http-tls`. Issues the
    /// certificate again if it expires soon, or if the names have changed.
    pub(super) async fn renew_https(&self, names: &[String]) -> anyhow::Result<()> {
        let served = self.api.get(&self.of("http-tls")).await?;
        let authority = self.https_authority(served.is_some()).await?;
        let trusted = authority.credentials().cert_pem;
        let expiry = Certificate::first(&chain(&trusted)?)?.not_after;
        if expiry.0 - self.now.0 < RENEWED_MS {
            terminal::print_error(format_args!(
                "warning: the authority in {} expires at {}: see docs/credentials.md#certificate-authorities",
                self.of("http-ca"),
                certificate::format_time(expiry)
            ));
        }
        if let Some(served) = &served {
            let own = chain(served.text("tls.crt")?)?;
            let lasts = Certificate::first(&own)?.not_after.0 - self.now.0 >= RENEWED_MS;
            if lasts && certificate::hosts(&own)? == names && served.text("ca.crt")? == trusted {
                return Ok(());
            }
        }

        let own = authority.issue_server(&names.iter().map(String::as_str).collect::<Vec<_>>())?;
        // The chain ends with the authority, so that join tokens can pin it.
        let cert_pem = format!("{}{trusted}", own.cert_pem);
        let entries = [("ca.crt", &*trusted), ("tls.crt", &*cert_pem), ("tls.key", &*own.key_pem)];
        match &served {
            Some(served) => self.change(served, &entries, "the certificate for clients").await,
            None => self.create("http-tls", TLS, &entries).await,
        }
    }

    async fn https_authority(&self, is_in_use: bool) -> anyhow::Result<ClusterCa> {
        let id = ClusterId::parse(AUTHORITY_NAME)?;
        let lost = || {
            format!(
                "the key of the authority for HTTPS is not in the Secret {}. To create a new authority, which every \
                 client then needs, delete that Secret and {}",
                self.of("http-ca"),
                self.of("http-tls")
            )
        };
        if let Some(ca) = self.api.get(&self.of("http-ca")).await? {
            let loaded =
                ClusterCa::load(&id, ca.text("ca.crt")?, ca.text("ca.key").unwrap_or_default(), self.now);
            return loaded.ok().filter(ClusterCa::has_matching_key).with_context(lost);
        }

        ensure!(!is_in_use, lost());
        let new = ClusterCa::new(&id, self.now)?;
        let Credentials { cert_pem, key_pem } = new.credentials();
        self.create("http-ca", OPAQUE, &[("ca.crt", &cert_pem), ("ca.key", &key_pem)]).await?;
        Ok(new)
    }
}
