//! Reads the folder of a Spring Cloud Config server: `web.yml` is a config, and `web-prod.yml` overrides its values in
//! the environment `prod`.

use super::{ForeignConfig, folder};
use crate::document::{leaves, yaml};
use crate::failure::{Failure, Result};
use guardian_client::api::Document;
use std::collections::BTreeSet;
use std::path::Path;

/// The base name of the files that apply to all applications.
const COMMON: &str = "application";
const SPLIT_ADVICE: &str =
    "put the values of each profile into a file NAME-PROFILE.yml, without the condition";

/// Reads the files. A profile becomes an environment.
pub fn read(path: &Path) -> Result<Vec<ForeignConfig>> {
    let mut found = folder(path).map_err(|failure| {
        if failure.message().ends_with(yaml::SEVERAL_DOCUMENTS) {
            failure.advise(SPLIT_ADVICE)
        } else {
            failure
        }
    })?;
    for file in &mut found {
        if let Some(property) = condition(&file.content) {
            let reason = format!("{}: the condition {property} is not supported", file.name);
            return Err(Failure::usage(reason).advise(SPLIT_ADVICE));
        }
        // An empty file overrides nothing.
        if file.content.as_str() == "null" {
            file.content = Document::from_checked("{}".into());
        }
    }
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

/// The property that limits a document to some profiles or platforms, if it has one.
fn condition(document: &Document) -> Option<String> {
    leaves(document, true).into_iter().find_map(|leaf| {
        let property = leaf.pointer().trim_start_matches('/').replace('/', ".");
        let is_condition = property.starts_with("spring.config.activate.")
            || matches!(property.as_str(), "spring.profiles" | "spring.profiles.0" | "spring.profiles[0]");
        is_condition.then_some(property)
    })
}

/// Splits a file name into application and profile. An application's name may also contain a hyphen, so `web-prod` is
/// split only if the file `web` or `application-prod` exists.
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

    #[test]
    fn profiles_within_a_file_are_refused() {
        for (name, text, is_refused) in [
            ("web.yml", "a: 1\n---\nspring.profiles: prod\na: 2\n", true),
            ("web.yml", "spring: {config: {activate: {on-profile: prod}}}", true),
            ("web.yml", "spring: {profiles: [prod]}", true),
            ("web.properties", "a=1\n#---\nspring.config.activate.on-profile=prod\na=2\n", true),
            ("web.yml", "---\nspring: {profiles: {active: prod}}", false),
        ] {
            let home = tempfile::tempdir().expect("a folder");
            std::fs::write(home.path().join(name), text).expect("a file");
            let advised = read(home.path()).err().map(|failure| failure.to_string().contains(SPLIT_ADVICE));
            assert_eq!(advised, is_refused.then_some(true), "{text}");
        }
    }
}
