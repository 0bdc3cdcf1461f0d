//! Reads the folder of a Spring Cloud Config server. An application becomes a config, and a profile an environment, in
//! which the config has the values that Spring gives with this profile.
//!
//! The shared files become the config `application`. An application's document over that document is what Spring gives,
//! also where `application-prod.yml` overrides `web.yml`.

mod condition;
mod file;
mod json;
mod layers;
mod name;
mod order;
mod profiles;
mod scalar;
mod search;
mod section;
mod source;
mod tree;

use super::findings::Findings;
use super::options::MigrationOptions;
use super::walk;
use file::{SHARED, SpringFile, shared_name};
use guardian_toolkit::document;
use guardian_toolkit::failure::{Failure, Result};
use layers::SpringLayout;
use order::ApplicationFiles;
use profiles::DEFAULT;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{iter, ptr};

/// Reads the applications whose names have the prefix. `base` is the environment for what applies without a profile.
pub fn read(folder: &Path, prefix: &str, base: &str, options: &MigrationOptions) -> Result<Findings> {
    let mut findings = Findings::default();
    let mut files = Vec::new();
    let shared = shared_name(prefix);
    let is_wanted = |name: &str| walk::has_prefix(name, prefix) || name.starts_with(&shared);
    for found in walk::files(folder, &is_wanted, &mut findings)? {
        files.extend(SpringFile::read(&found, &mut findings)?);
    }

    // Without one of its files, an environment would get the values of another.
    if let Some(link) = findings.unread_links.first() {
        let failure =
            Failure::usage(format!("the link {link} does not lead to a file in {}", folder.display()));
        return Err(failure.advise("replace it with a copy, or remove it"));
    }

    search::locate(&mut files, &options.search_paths, &mut findings)?;
    let environments = profiles::assign(&mut files, options.profiles.as_deref(), base, &mut findings)?;
    search::assign_owners(&mut files, &mut findings);
    let layout = SpringLayout {
        environments,
        base_profiles: if base == DEFAULT { vec![DEFAULT.to_owned()] } else { Vec::new() },
        merges_shared: options.merge_shared,
    };
    findings.environments = layout.environments.iter().map(|environment| environment.name.clone()).collect();

    let applications = by_application(files, &mut findings)?;
    let mut sections = Vec::new();
    let mut used = BTreeSet::new();
    for (name, own) in applications.iter().filter(|(name, _)| name.starts_with(prefix)) {
        search::warn_of_folder(name[prefix.len()..].trim_start_matches('/'), &mut findings);
        if own.iter().any(|file| file.sections.is_none()) {
            add_unchanged(name, own, &layout, &mut findings)?;
            continue;
        }

        let shared_name = shared_name(name);
        let shared = applications.get(&shared_name).filter(|_| shared_name != *name);
        if shared.is_some() && !options.merge_shared {
            findings.warn(format_args!(
                "the shared values are only in the config {shared_name}; --merge-shared copies them to the others"
            ));
        }
        if shared_name != SHARED && applications.contains_key(SHARED) {
            findings
                .warn(format_args!("each folder is read on its own: {SHARED} does not apply in subfolders"));
        }

        let files = ApplicationFiles { shared: shared.map_or(&[], Vec::as_slice), own };
        sections.extend(own.iter().flat_map(SpringFile::sections));
        used.extend(
            layout.add(name, files, &mut findings)?.iter().map(|active| ptr::from_ref(active.section)),
        );
    }

    for section in sections.into_iter().filter(|section| !used.contains(&ptr::from_ref(*section))) {
        let why = "the section applies in no environment; see --profiles, where a+b activates both";
        findings.skip(&section.place, why);
    }
    Ok(findings)
}

/// The files of each application, in the order in which their formats override each other.
fn by_application(
    files: Vec<SpringFile>,
    findings: &mut Findings,
) -> Result<BTreeMap<String, Vec<SpringFile>>> {
    let mut applications: BTreeMap<String, Vec<SpringFile>> = BTreeMap::new();
    for file in files {
        applications.entry(file.application.clone()).or_default().push(file);
    }
    for files in applications.values_mut() {
        if files.iter().any(|file| file.rank.is_some()) {
            for file in files.extract_if(.., |file| file.rank.is_none()) {
                findings.skip(file.path.display(), "Spring takes no properties from it");
            }
        }
        files.sort_by_key(|file| (file.profile.clone(), file.place.clone(), file.rank));
        let can_merge = files.iter().all(|file| file.sections.is_some());
        for (file, other) in files.iter().zip(files.iter().skip(1)) {
            if file.profile == other.profile
                && ((file.place == other.place && file.rank == other.rank) || !can_merge)
            {
                let both =
                    format!("{} and {} are the same document", file.path.display(), other.path.display());
                return Err(Failure::usage(both).advise("remove one of them"));
            }
        }
    }
    Ok(applications)
}

/// Adds an application that does not consist of properties. Each file is one layer.
fn add_unchanged(name: &str, files: &[SpringFile], layout: &SpringLayout, findings: &mut Findings) -> Result {
    findings.warn(format_args!("{name} does not consist of properties, so its files are imported unchanged"));
    for file in files {
        let environment = layout.environments.iter().find(|it| it.profiles == file.profile.as_slice());
        if file.profile.is_some() && environment.is_none() {
            findings.skip(file.path.display(), "its profile has no environment");
            continue;
        }
        let json = if file.is_empty() {
            "{}".into()
        } else {
            // Spring reads YAML 1.1.
            document::typed(&document::convert_file(&file.path)?, |value| Some(value.other_type))?
                .as_str()
                .into()
        };
        let environment = environment.map(|environment| &environment.name);
        findings.configs.push(layers::config(name, environment, json, iter::once(file)));
    }
    Ok(())
}
