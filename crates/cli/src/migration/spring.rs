//! Reads the folder of a Spring Cloud Config server: `web.yml` is a config, and `web-prod.yml` is the same config in
//! the environment `prod`.

use super::{ForeignConfig, folder};
use crate::failure::Result;
use std::collections::BTreeSet;
use std::path::Path;

/// The name of the files for all applications.
const COMMON: &str = "application";

/// Reads the files. A profile becomes an environment.
pub fn read(path: &Path) -> Result<Vec<ForeignConfig>> {
    let found = folder(path)?;
    let names: BTreeSet<String> = found.iter().map(|found| found.name.clone()).collect();
    Ok(found
        .into_iter()
        .map(|found| match profile(&found.name, &names) {
            Some((name, profile)) => {
                ForeignConfig { name, environment: Some(profile), content: found.content }
            }
            None => found,
        })
        .collect())
}

/// Splits a file name into application and profile. A hyphen can also be a part of the application's name, so another
/// file must confirm the split: a file without the profile, or a file of this profile for all applications.
fn profile(name: &str, names: &BTreeSet<String>) -> Option<(String, String)> {
    let (folder, file) = name.rsplit_once('/').map_or(("", name), |(folder, file)| (folder, file));
    let within = |file: &str| if folder.is_empty() { file.to_owned() } else { format!("{folder}/{file}") };
    file.match_indices('-').rev().find_map(|(at, _)| {
        let (application, profile) = (&file[..at], &file[at + 1..]);
        let is_profile = application == COMMON
            || names.contains(&within(application))
            || names.contains(&within(&format!("{COMMON}-{profile}")));
        (is_profile && !profile.is_empty()).then(|| (within(application), profile.to_lowercase()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(names: &[&str], name: &str, expected: Option<(&str, &str)>) {
        let names = names.iter().map(|name| (*name).to_owned()).collect();
        let expected = expected.map(|(name, profile)| (name.to_owned(), profile.to_owned()));
        assert_eq!(profile(name, &names), expected, "{name}");
    }

    #[test]
    fn a_profile_is_distinguished_from_a_hyphen() {
        check(&["web"], "web-prod", Some(("web", "prod")));
        check(&[], "application-prod", Some(("application", "prod")));
        check(&["my-app"], "my-app-eu-west", Some(("my-app", "eu-west")));
        check(&["application-prod"], "my-app-prod", Some(("my-app", "prod")));
        check(&["a/web"], "a/web-prod", Some(("a/web", "prod")));
        check(&["web"], "my-app", None);
    }
}
