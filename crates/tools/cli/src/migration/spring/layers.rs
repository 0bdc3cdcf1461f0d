//! Makes the layers of one application: what Spring gives without a profile, and a merge layer for each environment in
//! which it gives something else.

use super::file::SpringFile;
use super::json::{self, SpringMember};
use super::order::{ActiveSection, ApplicationFiles};
use super::profiles::ProfileEnvironment;
use super::tree::{PropertyTree, SourceKind};
use crate::migration::findings::{Findings, ForeignConfig};
use guardian_client::api::Document;
use guardian_toolkit::failure::Result;
use std::collections::BTreeSet;
use std::ptr;

/// What is the same for all applications of an import.
#[derive(Debug)]
pub struct SpringLayout {
    /// The active profiles of the base.
    pub base_profiles: Vec<String>,
    pub environments: Vec<ProfileEnvironment>,
    /// Whether a document also has the values that only the shared files set.
    pub merges_shared: bool,
}

impl SpringLayout {
    /// Adds the layers of an application, and returns the sections that apply in any environment.
    pub fn add<'a>(
        &self,
        name: &str,
        files: ApplicationFiles<'a>,
        findings: &mut Findings,
    ) -> Result<Vec<ActiveSection<'a>>> {
        let below = files.sections(&self.base_profiles)?;
        let active_below = files.active(&self.base_profiles)?;
        let is_below = |file: &&SpringFile| file.profile.as_ref().is_none_or(|it| active_below.contains(it));
        let has_base = files.own.iter().any(|file| is_below(&file));
        let mut base = Vec::new();
        if has_base {
            base = self.members(files, &self.base_profiles, &below, findings)?;
            findings.configs.push(config(name, None, json::object(&base), files.own.iter().filter(is_below)));
        }

        let mut used = below.clone();
        for ProfileEnvironment { name: environment, profiles } in &self.environments {
            let sections = files.sections(profiles)?;
            let active = files.active(profiles)?;
            let is_above = |file: &&SpringFile| {
                !is_below(file) && file.profile.as_ref().is_some_and(|profile| active.contains(profile))
            };
            let has_file = files.own.iter().any(|file| is_above(&file));
            if has_base || has_file {
                let wanted = self.members(files, profiles, &below, findings)?;
                let layer = json::layer(&base, &wanted, &mut self.shared_ids(files, profiles, &below));
                if has_file || layer != "{}" {
                    let own = files.own.iter().filter(is_above);
                    findings.configs.push(config(name, Some(environment), layer, own));
                }
            }

            let first = files.retained(&below, profiles)?;
            if let Some(names) = ambiguous(&first, &sections) {
                findings.warn(format_args!(
                    "{name} in {environment}: Spring's server gives other values to Spring Boot than to other \
                     clients; check {names}"
                ));
            }
            used.extend(sections);
        }
        Ok(used)
    }

    /// The ids of the values that the shared config's layer has although no profile sets them, as when a section of the
    /// base no longer applies. The Spring endpoint ranks this layer above the application's base, so the application's
    /// layer must repeat its own values for them.
    fn shared_ids(
        &self,
        files: ApplicationFiles<'_>,
        profiles: &[String],
        below: &[ActiveSection<'_>],
    ) -> BTreeSet<String> {
        let shared = ApplicationFiles { shared: &[], own: files.shared };
        let mut ids = BTreeSet::new();
        // Warnings and failures belong to the shared config, which is imported on its own.
        let members = |profiles| self.members(shared, profiles, below, &mut Findings::default());
        if let (Ok(base), Ok(wanted)) = (members(&self.base_profiles), members(profiles)) {
            json::layer(&base, &wanted, &mut ids);
        }
        ids
    }

    /// The document of an application with these profiles. `below` has the sections of the base.
    fn members(
        &self,
        files: ApplicationFiles<'_>,
        profiles: &[String],
        below: &[ActiveSection<'_>],
        findings: &mut Findings,
    ) -> Result<Vec<SpringMember>> {
        let mut tree = merged(&files.sections(profiles)?, below, findings)?;
        if !self.merges_shared {
            let shared = ApplicationFiles { own: &[], ..files }.sections(profiles)?;
            tree.remove_shared(&merged(&shared, below, findings)?, findings);
        }
        tree.keep_spellings(findings);
        tree.members(findings)
    }
}

/// The names whose values depend on the client. Spring Boot asks a config server twice, and ranks the sections of the
/// `first` response, which is for no profile, below all others.
fn ambiguous(first: &[ActiveSection<'_>], sections: &[ActiveSection<'_>]) -> Option<String> {
    let is_new = |later: &&ActiveSection<'_>| !first.iter().any(|it| ptr::eq(it.section, later.section));
    let twice: Vec<_> = first.iter().chain(sections.iter().filter(is_new)).copied().collect();
    if twice
        .iter()
        .map(|it| ptr::from_ref(it.section))
        .eq(sections.iter().map(|it| ptr::from_ref(it.section)))
    {
        return None;
    }
    // The import reports only the warnings and failures of the order that it uses.
    let mut unreported = Findings::default();
    let once = merged(sections, &[], &mut unreported).ok()?.members(&mut unreported).ok()?;
    let twice = merged(&twice, &[], &mut unreported).ok()?.members(&mut unreported).ok()?;
    let once = json::values(&once);
    let twice = json::values(&twice);
    let differing =
        twice.iter().filter(|(id, (_, json))| once.get(*id).is_none_or(|(_, other)| other != json));
    let names: Vec<&str> = differing.map(|(_, (name, _))| name.as_str()).collect();
    (!names.is_empty()).then(|| names.join(", "))
}

fn merged(
    sections: &[ActiveSection<'_>],
    below: &[ActiveSection<'_>],
    findings: &mut Findings,
) -> Result<PropertyTree> {
    let mut tree = PropertyTree::default();
    for &ActiveSection { section, is_own, .. } in sections {
        let is_specific = !below.iter().any(|below| ptr::eq(below.section, section));
        tree.merge(section.tree.clone(), SourceKind { is_own, is_specific }, findings)?;
    }
    tree.remove_empty_parents(findings);
    Ok(tree)
}

/// A layer that was made from these files.
pub fn config<'a>(
    name: &str,
    environment: Option<&String>,
    json: String,
    mut files: impl Iterator<Item = &'a SpringFile>,
) -> ForeignConfig {
    let empty_file = files.find(|file| json == "{}" && file.is_empty());
    ForeignConfig {
        name: name.to_owned(),
        environment: environment.cloned(),
        content: Document::from_checked(json.into()),
        empty_file: empty_file.map(|file| file.path.display().to_string()),
    }
}
