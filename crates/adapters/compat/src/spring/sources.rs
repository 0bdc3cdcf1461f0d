//! Orders layers as Spring orders its files: for each profile from the last to the first, the application's own and
//! then the shared one. A base comes once, after all environments above it.
//!
//! Three rankings differ from spring-cloud-config-server 5.1.1, and the import warns of each. `web-default.yml` does
//! not apply while another profile is active. An unconditional section wins over an earlier conditional one, if both
//! are in the application's files or both in the shared ones. A conditional section of `application.yml` wins over
//! `web.yml` for all clients, not only for Spring Boot.

use super::budget::{RenderFault, WorkBudget};
use super::entries::SpringEntries;
use super::layers::{EnvironmentParts, SpringLayers};
use super::names::NameStyle;
use super::request::SpringRequest;
use domain::{ConfigKey, EnvironmentName};
use exact_json::{JsonNode, parse};

/// The properties that Spring Boot needs before it knows its profiles: they choose profiles and further sources.
const EARLY: [&str; 4] = ["spring.profiles", "spring.config.", "spring.cloud.", "spring.application."];
const CONDITION: &str = "spring.config.activate.on-profile";
static ON_DEFAULT: JsonNode<'static> = JsonNode::Scalar("\"default\"");

/// A property source.
#[derive(Debug)]
pub(super) struct SpringSource<'a> {
    /// Unique in a response, because Spring Boot keeps one source of each name.
    pub name: String,
    pub entries: SpringEntries<'a>,
}

/// The layer of one config in one environment.
#[derive(Debug)]
pub(super) struct ParsedLayer<'a> {
    name: String,
    /// What each environment above the layer inherits from it.
    parts: Vec<JsonNode<'a>>,
}

/// The layers; an earlier one overrides a later one.
pub(super) fn ordered<'a>(request: &SpringRequest, layers: &'a SpringLayers) -> Vec<ParsedLayer<'a>> {
    let mut order: Vec<&EnvironmentName> = Vec::new();
    for name in layers.environments.iter().flat_map(|environment| &environment.chain) {
        order.retain(|earlier| *earlier != name);
        order.push(name);
    }
    let mut parsed = Vec::new();
    for owner in order {
        let heirs: Vec<_> = layers.environments.iter().filter(|heir| heir.chain.contains(owner)).collect();
        for (at, key) in request.keys.iter().enumerate() {
            let parts = heirs.iter().map(|heir| {
                let part = heir.by_key[at].iter().find(|part| part.environment == *owner);
                part.and_then(|part| parse(&part.json)).unwrap_or(JsonNode::Object(Vec::new()))
            });
            parsed.push(ParsedLayer { name: source_name(key, owner, &heirs), parts: parts.collect() });
        }
    }
    parsed
}

/// The sources that have any property. Active environments get from a base only the values that all of them inherit:
/// what one of them removes stays removed, and what it replaces is in its own source.
pub(super) fn sources<'a>(
    parsed: &'a [ParsedLayer<'a>],
    are_alternatives: bool,
    style: NameStyle,
    budget: &mut WorkBudget,
) -> Result<Vec<SpringSource<'a>>, RenderFault> {
    let mut sources = Vec::new();
    for ParsedLayer { name, parts } in parsed {
        let Some((first, others)) = parts.split_first() else { continue };
        let mut entries = SpringEntries::of_document(first, style, budget)?;
        for other in others {
            let other = SpringEntries::of_document(other, style, budget)?;
            if are_alternatives {
                other.iter().for_each(|(name, value)| entries.insert(name, value));
            } else {
                entries = entries.filtered(|name| other.get(name).is_some());
            }
        }
        sources.push(SpringSource { name: name.clone(), entries });
    }
    sources.retain(|source| source.entries.len() > 0);
    Ok(sources)
}

/// The sources for Spring Boot's first request. The application keeps them below those of its profiles, where they
/// would bring back values that its environment removes. So they apply only if no other profile becomes active.
pub(super) fn provisional(sources: Vec<SpringSource<'_>>) -> Vec<SpringSource<'_>> {
    let is_early = |name: &str| EARLY.iter().any(|prefix| name.starts_with(prefix));
    let mut split = Vec::new();
    for SpringSource { name, entries } in sources {
        let mut late = entries.filtered(|name| !is_early(name));
        if late.len() > 0 {
            late.insert(CONDITION, &ON_DEFAULT);
        }
        split.push(SpringSource {
            name: format!("{name} (at the start)"),
            entries: entries.filtered(is_early),
        });
        split.push(SpringSource { name: format!("{name} (without a profile)"), entries: late });
    }
    split.retain(|source| source.entries.len() > 0);
    split
}

/// Spring's client takes a source for that of a profile if its name has the profile after a hyphen or a comma.
fn source_name(key: &ConfigKey, owner: &EnvironmentName, heirs: &[&EnvironmentParts]) -> String {
    let base = format!("guardian:{}/{key}", owner.as_str().replace('-', "_"));
    match heirs {
        [own] if own.chain.first() == Some(owner) && !own.profiles.is_empty() => {
            format!("{base}-{}", own.profiles)
        }
        _ => base,
    }
}
