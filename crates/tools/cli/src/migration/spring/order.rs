//! The sections that apply to an application with some active profiles, in Spring's order of precedence.

use super::condition::ProfileCondition;
use super::file::SpringFile;
use super::section::SpringSection;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;

/// A section that applies.
#[derive(Clone, Copy, Debug)]
pub struct ActiveSection<'a> {
    pub file: &'a SpringFile,
    pub section: &'a SpringSection,
    /// Whether the file is the application's own.
    pub is_own: bool,
}

/// The shared files and an application's own.
#[derive(Clone, Copy, Debug)]
pub struct ApplicationFiles<'a> {
    pub shared: &'a [SpringFile],
    pub own: &'a [SpringFile],
}

impl<'a> ApplicationFiles<'a> {
    /// The sections that apply; a later one overrides an earlier one. First come the files without a profile, then
    /// those of each profile. Within each of these, the folders come in the order of the search, and in each
    /// folder, the shared files come first.
    pub fn sections(self, requested: &[String]) -> Result<Vec<ActiveSection<'a>>> {
        let active = self.active(requested)?;
        let position = |profile: &String| active.iter().position(|active| active == profile);
        let mut sections: Vec<_> = self.all();
        sections.retain(|ActiveSection { file, section, .. }| {
            file.profile.as_ref().is_none_or(|profile| active.contains(profile))
                && section.condition.as_ref().is_none_or(|condition| condition.holds(&active))
        });
        sections.sort_by_key(|&ActiveSection { file, section, .. }| {
            // The versions of Spring that accept `spring.profiles` load such a section together with its profile.
            let legacy =
                section.condition.iter().filter(|_| section.is_legacy).flat_map(ProfileCondition::profiles);
            let profile = file.profile.iter().chain(legacy).filter_map(position).max();
            (profile, &file.place, file.rank, file.profile.is_some())
        });
        Ok(sections)
    }

    /// The sections whose conditions hold with these profiles, whatever the profiles of their files.
    pub fn retained(
        self,
        sections: &[ActiveSection<'a>],
        requested: &[String],
    ) -> Result<Vec<ActiveSection<'a>>> {
        let active = self.active(requested)?;
        let holds =
            |it: &&ActiveSection<'a>| it.section.condition.as_ref().is_none_or(|it| it.holds(&active));
        Ok(sections.iter().filter(holds).copied().collect())
    }

    /// The requested profiles after the included ones, each followed by the members of its group.
    pub fn active(self, requested: &[String]) -> Result<Vec<String>> {
        let mut groups = BTreeMap::new();
        let mut included = Vec::new();
        for ActiveSection { file, section, .. } in self.all() {
            if file.profile.is_none() && section.condition.is_none() {
                groups.extend(section.groups.iter().map(|(group, members)| (group, members)));
                included.push(&section.includes);
            } else if section.implied_profiles().next().is_some() {
                let place = &section.place;
                let failure = Failure::usage(format!("{place}: a profile activates other profiles"));
                return Err(
                    failure.advise("set spring.profiles.group.PROFILE in a section without a profile")
                );
            }
        }
        let mut pending: Vec<&String> = included.into_iter().rev().flatten().chain(requested).rev().collect();
        let mut active = Vec::new();
        while let Some(profile) = pending.pop() {
            if !active.contains(profile) {
                active.push(profile.clone());
                pending.extend(groups.get(profile).into_iter().flat_map(|members| members.iter().rev()));
            }
        }
        Ok(active)
    }

    fn all(self) -> Vec<ActiveSection<'a>> {
        let files =
            self.shared.iter().map(|file| (file, false)).chain(self.own.iter().map(|file| (file, true)));
        let sections = files.flat_map(|(file, is_own)| {
            file.sections().iter().map(move |section| ActiveSection { file, section, is_own })
        });
        sections.collect()
    }
}
