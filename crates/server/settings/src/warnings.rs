//! Settings that are valid but probably unintended.

use super::{Fault, ServerSettings};
use crate::forwarded_for;
use adapter_egress::GuardedEgress;
use adapter_raft::NodeMember;
use adapter_security::SecretRule;
use secrecy::ExposeSecret as _;
use std::net::{IpAddr, SocketAddr};

impl ServerSettings {
    /// The warnings that `check-config` and a starting node print.
    pub fn warnings(&self) -> Vec<Fault> {
        let mut warnings = Vec::new();
        let mut warn = |key: &str, message: String| warnings.push(Fault { key: key.to_owned(), message });
        let own = self.members.iter().find(|member| member.id == self.node_id);
        match (own.map(|own| own.api_url.starts_with("https:")), self.client_tls.is_some()) {
            (Some(true), false) if self.values.http.trusted_proxies == 0 => {
                let message = "is not set, but the URL of this member begins with https://. Set it, for example with \
                               guardian init --tls, or set http.trusted_proxies if a proxy serves this URL";
                warn("http.tls.cert_file", message.to_owned());
            }
            (Some(false), true) => {
                warn(
                    "http.tls.cert_file",
                    "is set, but the URL of this member begins with http://".to_owned(),
                );
            }
            _ => {}
        }
        if self.values.http.trusted_proxies > 0
            && self.client_tls.is_none()
            && let Some(message) = own.and_then(|own| dead_url(own, self.values.http.listen))
        {
            warn("http.listen", message);
        }
        if self.values.http.trusted_proxies == 0 && forwarded_for::was_ignored(&self.data_dir) {
            warn("http.trusted_proxies", forwarded_for::IGNORED.to_owned());
        }
        if let Some(weak) = self.identity.as_ref().and_then(|identity| identity.database.warning()) {
            warn("identity.database", weak.to_owned());
        }
        let egress = &self.values.egress;
        if GuardedEgress::new(egress.allowed()).refuses_literal(&egress.security_webhook_url) {
            let message = "has an address that is not public, so no event is sent. Add it to egress.allow";
            warn("egress.security_webhook_url", message.to_owned());
        }
        let providers = self.identity.iter().flat_map(|identity| &identity.providers.providers);
        for (at, provider) in providers.enumerate() {
            let secret = provider.client_secret.as_ref();
            if let Some(rule) = secret.and_then(|text| SecretRule::of_encoding(text.expose_secret())) {
                warn(&format!("identity.providers[{at}].client_secret_file"), rule.to_string());
            }
        }
        warnings.extend(self.values.secrets.warnings(&self.root_keys));
        warnings
    }
}

/// Why the URL of a member behind a proxy cannot work, if the member serves plain HTTP at `listen`.
fn dead_url(own: &NodeMember, listen: SocketAddr) -> Option<String> {
    let url = &own.api_url;
    let (scheme, rest) = url.split_once("://")?;
    let host = rest.split('/').next()?.strip_suffix(&format!(":{}", listen.port()))?;
    let ip: Option<IpAddr> = if host == "localhost" {
        Some([127, 0, 0, 1].into())
    } else {
        host.trim_matches(['[', ']']).parse().ok()
    };
    let is_local = ip.is_some_and(|ip| ip.is_loopback());
    let is_own = is_local || own.peer_addr.rsplit_once(':').is_some_and(|(peer, _)| peer == host);
    if scheme == "https" && (ip == Some(listen.ip()) || is_own && listen.ip().is_unspecified()) {
        return Some(format!(
            "serves plain HTTP at the address of {url}, so no proxy can listen there. Give the member an http:// URL, and \
             name the proxy in http.public_url"
        ));
    }
    (scheme == "http" && !is_local && listen.ip().is_loopback()).then(|| {
        format!("is {listen}, so no proxy can reach {url}. Use 0.0.0.0 with http.allow_plaintext=true")
    })
}
