//! One document of a Spring file: its properties, and the condition under which they apply.

use super::condition::ProfileCondition;
use super::name::{ElementForm, NameElement, spelling};
use super::scalar::unquoted;
use super::source::FlatProperty;
use super::tree::PropertyTree;
use crate::migration::findings::Findings;
use guardian_toolkit::failure::{Failure, Result};

/// A document of a YAML or properties file.
#[derive(Debug, Default)]
pub struct SpringSection {
    /// The file and the first line.
    pub place: String,
    /// The properties, without the condition.
    pub tree: PropertyTree,
    pub condition: Option<ProfileCondition>,
    /// Whether the condition is `spring.profiles`, as before Spring Boot 2.4.
    pub is_legacy: bool,
    /// The profiles of `spring.profiles.include`.
    pub includes: Vec<String>,
    /// The members of `spring.profiles.group`, by group.
    pub groups: Vec<(String, Vec<String>)>,
}

impl SpringSection {
    /// Sorts the properties of a document into values and instructions for Spring.
    pub fn new(properties: Vec<FlatProperty>, findings: &mut Findings) -> Result<Self> {
        let place = properties.first().map_or_default(|first| first.place.clone());
        let mut section = Self { place, ..Self::default() };
        let mut conditions = Vec::new();

        for property in properties {
            let place = &property.place;
            let name = spelling(&property.name);
            let mut ids: Vec<String> = property.name.iter().map(NameElement::id).collect();
            // The settings below may also be written as lists, so the index of an item is ignored.
            let is_item = property.name.last().is_some_and(|last| last.form == ElementForm::Index);
            ids.truncate(ids.len() - usize::from(is_item));
            let text = property.json.as_deref().filter(|json| *json != "[]").map_or_default(unquoted);

            match ids.iter().map(String::as_str).collect::<Vec<_>>()[..] {
                ["spring", "config", "activate", "onprofile"] | ["spring", "profiles"] => {
                    for expression in profiles(&text, place)? {
                        conditions.push(condition(&expression, place)?);
                        section.is_legacy |= ids.len() == 2;
                    }
                    continue;
                }
                ["spring", "config", "activate", ..] => {
                    let failure = Failure::usage(format!("{place}: the condition {name} is not supported"));
                    return Err(failure.advise("use spring.config.activate.on-profile"));
                }
                ["spring", "profiles", "include"] => section.includes.extend(profiles(&text, place)?),
                ["spring", "profiles", "group", _, ..] => {
                    section.add_to_group(spelling(&property.name[3..ids.len()]), profiles(&text, place)?);
                }
                ["spring", "profiles", "active" | "default"] => findings.warn(format_args!(
                    "{place}: {name} is kept as a value; it activates no profile in the import"
                )),
                ["spring", "config", "import"] => findings
                    .warn(format_args!("{place}: {name} is kept as a value; what it names is not merged in")),
                _ if text.starts_with("{cipher}") => {
                    findings
                        .warn(format_args!("{place}: {name} stays encrypted; Guardian has no key for it"));
                }
                _ => {}
            }
            section.tree.insert(property, findings)?;
        }

        section.tree.collect_lists(findings)?;
        section.condition = (!conditions.is_empty()).then_some(ProfileCondition::Any(conditions));
        Ok(section)
    }

    /// The profiles that other profiles bring with them.
    pub fn implied_profiles(&self) -> impl Iterator<Item = &String> {
        self.includes.iter().chain(self.groups.iter().flat_map(|(_, members)| members))
    }

    fn add_to_group(&mut self, group: String, members: Vec<String>) {
        match self.groups.iter_mut().find(|(name, _)| *name == group) {
            Some((_, earlier)) => earlier.extend(members),
            None => self.groups.push((group, members)),
        }
    }
}

/// The items of a list of profiles or expressions.
fn profiles(text: &str, place: &str) -> Result<Vec<String>> {
    if text.contains("${") {
        let reason = format!("{place}: the profiles depend on a placeholder: {text}");
        return Err(Failure::usage(reason).advise("write the names of the profiles"));
    }
    Ok(text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect())
}

fn condition(expression: &str, place: &str) -> Result<ProfileCondition> {
    ProfileCondition::parse(expression).ok_or_else(|| {
        let failure = Failure::usage(format!("{place}: the profile expression {expression:?} is malformed"));
        failure.advise("mixing & and | needs parentheses, as in: (a & b) | !c")
    })
}
