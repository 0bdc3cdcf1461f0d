//! The settings in `[egress]`, declared as in [`super::sections`].

use super::fault::{Faults, secret};
use super::formats::{IP_RANGE, PATH};
use super::prometheus::PrometheusEntry;
use adapter_egress::{GuardedEgress, IpRange, parse_secret};
use application::SecurityEndpoint;
use schemars::JsonSchema;
use secrecy::ExposeSecret as _;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// Requests from the nodes: to URLs that users name, such as [webhooks](webhooks.md), and to Prometheus.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct EgressSection {
    /// The addresses that webhooks and the issuers of trust rules may have although they are not public, such as those
    /// of a private network. The administrators of every project can then send requests to them. Use the same list on
    /// every member. In an environment variable or a flag, separate the ranges with commas.
    #[schemars(length(max = 256), extend("items" = { "type": "string", "format": IP_RANGE }))]
    pub allow: Vec<String>,
    /// The URL that gets [sign-ins, refusals and changes of rights](security.md#the-security-webhook). An
    /// address that is not public needs an entry in `egress.allow`. Use the same URL on every member.
    #[schemars(extend("writeOnly" = true))]
    pub security_webhook_url: String,
    /// The file with the secret that signs these events. During a rotation it has two, one per line.
    #[schemars(extend("format" = PATH))]
    pub security_webhook_secret_file: String,
    /// The Prometheus servers that the checks of [rollouts](rollouts.md) may query. Use the same list on every member.
    // An empty list is left out of generated files, so that an operator can add `[[egress.prometheus]]`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), extend("default" = []))]
    pub prometheus: Vec<PrometheusEntry>,
}

impl EgressSection {
    /// `None` if there is no security webhook, or its settings have a fault.
    pub(crate) fn security_endpoint(&self, faults: &mut Faults, folder: &Path) -> Option<SecurityEndpoint> {
        const URL: &str = "egress.security_webhook_url";
        const FILE: &str = "egress.security_webhook_secret_file";
        let url = &self.security_webhook_url;
        let file = &self.security_webhook_secret_file;
        match (url.is_empty(), file.is_empty()) {
            (true, true) => {}
            (true, false) => faults.add(FILE, format!("needs {URL}")),
            (false, true) => faults.add(URL, format!("needs {FILE}")),
            (false, false) => {
                faults.check(URL, GuardedEgress::check_form(url));
                let text = secret(faults, FILE, file, folder)?;
                let secrets: Option<_> = text.expose_secret().split_whitespace().map(parse_secret).collect();
                let secrets = secrets.ok_or("each line must be whsec_ and then 24 to 64 bytes in Base64");
                return Some(SecurityEndpoint { url: url.clone(), secrets: faults.check(FILE, secrets)? });
            }
        }
        None
    }

    pub fn allowed(&self) -> Vec<IpRange> {
        self.allow.iter().filter_map(|text| IpRange::parse(text)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;

    /// The last word of each faulty setting.
    fn faulty(url: &str, secrets: &str) -> String {
        let mut file = tempfile::NamedTempFile::new().expect("a file");
        file.write_all(secrets.as_bytes()).expect("written");
        let mut section = EgressSection { security_webhook_url: url.to_owned(), ..EgressSection::default() };
        if !secrets.is_empty() {
            section.security_webhook_secret_file = file.path().display().to_string();
        }
        let mut faults = Faults::default();
        section.security_endpoint(&mut faults, Path::new(""));
        faults.0.iter().filter_map(|fault| fault.key.rsplit('_').next()).collect()
    }

    #[test]
    fn the_security_webhook_needs_a_url_and_sound_secrets() {
        let url = "https://siem.example/in?token=1";
        let secret = format!("whsec_{}\n", "A".repeat(32));
        assert_eq!(faulty("", ""), "");
        assert_eq!(faulty(url, &secret.repeat(2)), "");
        assert_eq!(faulty(url, ""), "url");
        assert_eq!(faulty("siem.example", &secret), "url");
        assert_eq!(faulty("", &secret), "file");
        assert_eq!(faulty(url, "whsec_AAAA"), "file");
    }
}
