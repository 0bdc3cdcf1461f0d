//! The settings in `[egress]`, declared as in [`super::sections`].

use super::formats::IP_RANGE;
use super::prometheus::PrometheusEntry;
use adapter_egress::IpRange;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Requests from the nodes: to URLs that users name, such as [webhooks](webhooks.md), and to Prometheus.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct EgressSection {
    /// The addresses that webhooks and the issuers of trust rules may have although they are not public, such as those
    /// of a private network. The administrators of every project can then send requests to them. Use the same list on
    /// every member. In an environment variable or a flag, separate the ranges with commas.
    #[schemars(length(max = 256), extend("items" = { "type": "string", "format": IP_RANGE }))]
    pub allow: Vec<String>,
    /// The Prometheus servers that the checks of [rollouts](rollouts.md) may query. Use the same list on every member.
    // An empty list is left out of generated files, so that an operator can add `[[egress.prometheus]]`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), extend("default" = []))]
    pub prometheus: Vec<PrometheusEntry>,
}

impl EgressSection {
    pub fn allowed(&self) -> Vec<IpRange> {
        self.allow.iter().filter_map(|text| IpRange::parse(text)).collect()
    }
}
