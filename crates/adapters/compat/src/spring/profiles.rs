//! Finds the environments that profiles stand for. Names are those that `guardian import --from spring` gives.

use super::request::DEFAULT;
use application::drop_in::ProjectReading;
use domain::EnvironmentName;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// An environment that a request names.
#[derive(Debug)]
pub(super) struct NamedEnvironment {
    pub name: EnvironmentName,
    /// The profiles that it stands for, with commas between them.
    pub profiles: String,
}

/// The environments of the profiles; an earlier one overrides a later one. An environment for several profiles, such as
/// `prod-eu`, replaces theirs and ranks as the last of them. A base of another one is left out: it applies anyway.
pub(super) fn environments(
    reading: &ProjectReading<'_>,
    profiles: &[String],
    readable: &[EnvironmentName],
) -> Vec<NamedEnvironment> {
    let parts: Vec<String> = profiles.iter().map(|profile| as_name(profile)).collect();

    // These need not be readable: an environment outside the caller's scope is refused, not ignored.
    let runs = (0..parts.len()).flat_map(|first| (first..parts.len()).map(move |last| first..=last));
    let adjacent = runs.filter_map(|run| {
        let name = EnvironmentName::parse(&parts[run.clone()].join("-")).ok()?;
        let is_wanted = if name.as_str() == DEFAULT {
            parts.len() > 1 && readable.contains(&name)
        } else {
            !reading.chain(&name).is_empty()
        };
        is_wanted.then(|| (name, run.collect::<Vec<_>>()))
    });
    let apart = readable.iter().filter_map(|name| Some((name.clone(), positions(name, &parts)?)));
    let mut found: Vec<_> = adjacent.chain(apart.filter(|(_, positions)| positions.len() > 1)).collect();

    // Environments for more profiles come first, so that they replace those of the single profiles.
    found.sort_by_key(|(_, positions)| Reverse(positions.len()));
    let mut taken = BTreeSet::new();
    let mut names = BTreeSet::new();
    found.retain(|(name, positions)| {
        let is_free = !positions.iter().any(|at| taken.contains(at)) && names.insert(name.clone());
        taken.extend(positions.iter().copied().filter(|_| is_free));
        is_free
    });

    let bases: BTreeSet<_> = names.iter().flat_map(|name| reading.chain(name).into_iter().skip(1)).collect();
    found.retain(|(name, _)| !bases.contains(name));
    found.sort_by_key(|(_, positions)| Reverse(positions.last().copied()));

    let environments = found.into_iter().map(|(name, positions)| {
        let profiles: Vec<&str> = positions.iter().map(|at| profiles[*at].as_str()).collect();
        NamedEnvironment { name, profiles: profiles.join(",") }
    });
    environments.collect()
}

fn as_name(profile: &str) -> String {
    let name = profile.to_ascii_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    name.trim_matches('-').to_owned()
}

/// The positions of the parts that make the name, in their order. Other profiles, such as the members of a group, may
/// be between them.
fn positions(name: &EnvironmentName, parts: &[String]) -> Option<Vec<usize>> {
    let mut rest = name.as_str();
    let mut positions = Vec::new();
    for (at, part) in parts.iter().enumerate() {
        if rest == part {
            positions.push(at);
            return Some(positions);
        }
        if let Some(after) = rest.strip_prefix(part.as_str()).and_then(|after| after.strip_prefix('-')) {
            positions.push(at);
            rest = after;
        }
    }
    None
}
