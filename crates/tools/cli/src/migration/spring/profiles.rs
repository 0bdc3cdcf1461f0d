//! Decides which profiles a folder has, and which environments they become. The name `api-gateway.yml` alone does not
//! say whether `gateway` is a profile: Spring learns that from each request.

use super::condition::ProfileCondition;
use super::file::{SpringFile, shared_name};
use super::section::SpringSection;
use crate::migration::findings::Findings;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;

/// The profile that Spring activates if no other is active.
pub const DEFAULT: &str = "default";

/// An environment above the base.
#[derive(Debug)]
pub struct ProfileEnvironment {
    pub name: String,
    /// The active profiles. A later one overrides an earlier one.
    pub profiles: Vec<String>,
}

/// Splits the names of the files into application and profile, and returns the environments. `listed` has the items of
/// `--profiles`, in which `+` joins profiles that are active together.
pub fn assign(
    files: &mut [SpringFile],
    listed: Option<&[String]>,
    base: &str,
    findings: &mut Findings,
) -> Result<Vec<ProfileEnvironment>> {
    let mut known = declared(files);
    let Some(listed) = listed else {
        guess(files, &known, findings);
        known.extend(files.iter().filter_map(|file| file.profile.clone()));
        return environments(known.into_iter().map(|profile| vec![profile]), base, findings);
    };

    let parts = |item: &String| -> Vec<String> {
        item.split('+').map(str::trim).filter(|part| !part.is_empty()).map(str::to_owned).collect()
    };
    let listed: Vec<_> = listed.iter().map(parts).filter(|profiles| !profiles.is_empty()).collect();
    let implied = files.iter().flat_map(SpringFile::sections).flat_map(SpringSection::implied_profiles);
    let mut suffixes: BTreeSet<String> = implied.chain(listed.iter().flatten()).cloned().collect();
    suffixes.insert(DEFAULT.to_owned());
    for file in files.iter_mut() {
        if let Some(at) = known_hyphen(&file.application, &suffixes) {
            split(file, at);
        }
    }

    known.extend(files.iter().filter_map(|file| file.profile.clone()));
    for profile in listed.iter().flatten().filter(|profile| !known.contains(*profile)) {
        findings.warn(format_args!("no file and no section has the profile {profile}"));
    }
    environments(listed.into_iter(), base, findings)
}

/// The profiles that the content of the files names, and those of the shared files.
fn declared(files: &[SpringFile]) -> BTreeSet<String> {
    let mut profiles = BTreeSet::new();
    for file in files {
        profiles.extend(shared_hyphen(&file.application).map(|at| file.application[at + 1..].to_owned()));
        for section in file.sections() {
            profiles.extend(section.condition.iter().flat_map(ProfileCondition::profiles).cloned());
            profiles.extend(section.groups.iter().map(|(group, _)| group.clone()));
            profiles.extend(section.implied_profiles().cloned());
        }
    }
    profiles
}

/// Splits a name if it ends with a known profile, or if it begins with the name of another file and has no profiles
/// itself.
fn guess(files: &mut [SpringFile], known: &BTreeSet<String>, findings: &mut Findings) {
    let names: BTreeSet<String> = files.iter().map(|file| file.application.clone()).collect();
    let after_name = |name: &str| hyphens(name).into_iter().rfind(|at| names.contains(&name[..*at]));
    let hyphen = |name: &str| known_hyphen(name, known).or_else(|| after_name(name));
    let applications: BTreeSet<&str> = names.iter().filter_map(|name| Some(&name[..hyphen(name)?])).collect();

    let mut with_profile = BTreeSet::new();
    let mut whole = BTreeSet::new();
    for file in files {
        let name = file.application.clone();
        let is_application = applications.contains(&*name);
        match known_hyphen(&name, known).or_else(|| after_name(&name).filter(|_| !is_application)) {
            Some(at) if shared_hyphen(&name).is_some() => split(file, at),
            Some(at) => {
                with_profile.insert(format!(
                    "{name} is {} with the profile {}",
                    &name[..at],
                    &name[at + 1..]
                ));
                split(file, at);
            }
            None if !is_application && !hyphens(&name).is_empty() => {
                whole.insert(format!("{name} is an application without a profile"));
            }
            None => {}
        }
    }

    let guesses: Vec<String> = with_profile.into_iter().chain(whole).collect();
    if !guesses.is_empty() {
        let guesses = guesses.join("\n  ");
        findings.warn(format_args!("this is a guess; name the profiles with --profiles:\n  {guesses}"));
    }
}

/// The positions of the hyphens that could separate an application from a profile.
fn hyphens(name: &str) -> Vec<usize> {
    let start = name.rfind('/').map_or(0, |at| at + 1);
    name.match_indices('-').map(|(at, _)| at).filter(|at| *at > start && at + 1 < name.len()).collect()
}

fn shared_hyphen(name: &str) -> Option<usize> {
    let shared = shared_name(name);
    hyphens(name).into_iter().find(|at| name[..*at] == shared)
}

/// The hyphen after `application`, or else the one before the longest of the profiles.
fn known_hyphen(name: &str, profiles: &BTreeSet<String>) -> Option<usize> {
    shared_hyphen(name).or_else(|| hyphens(name).into_iter().find(|at| profiles.contains(&name[at + 1..])))
}

fn split(file: &mut SpringFile, hyphen: usize) {
    file.profile = Some(file.application.split_off(hyphen + 1));
    file.application.pop();
}

fn environments(
    wanted: impl Iterator<Item = Vec<String>>,
    base: &str,
    findings: &mut Findings,
) -> Result<Vec<ProfileEnvironment>> {
    let mut environments: Vec<ProfileEnvironment> = Vec::new();
    // A base that is named `default` has that profile active itself, so the profile needs no environment.
    for profiles in wanted.filter(|profiles| base != DEFAULT || *profiles != [DEFAULT]) {
        let shown = profiles.join("+");
        let name = shown.to_ascii_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let name = name.trim_matches('-').to_owned();
        if name == base {
            let clash = Failure::usage(format!("the profile {shown} would be its own base"));
            return Err(clash.advise("name another environment for the files without a profile: --env NAME"));
        }

        let fault = match environments.iter().find(|other| other.name == name) {
            Some(other) if other.profiles == profiles => continue,
            Some(other) => {
                let other = other.profiles.join("+");
                format!("the profiles {other} and {shown} would both be the environment {name}")
            }
            None if name.is_empty() => format!("the profile {shown} has no letter or digit for a name"),
            None => {
                if name != profiles.join("-") {
                    findings.warn(format_args!("the profile {shown} becomes the environment {name}"));
                }
                environments.push(ProfileEnvironment { name, profiles });
                continue;
            }
        };
        return Err(Failure::usage(fault).advise("rename the profile, or leave it out of --profiles"));
    }
    Ok(environments)
}
