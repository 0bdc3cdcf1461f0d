//! The search paths of a Spring Cloud Config server: the subfolders whose files it serves like those of the top folder.

use super::file::{SHARED, SpringFile};
use crate::migration::findings::Findings;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;

/// In a search path, this stands for the name of the application that asks.
const APPLICATION: &str = "{application}";

/// Where the server finds a file. Among the files of one profile, a greater place overrides a smaller one.
#[derive(Clone, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct SearchPlace {
    /// The number of the search path, from 1; 0 for a file that no search path finds.
    path: usize,
    folder: String,
    /// The only application for which the folder is searched.
    owner: Option<String>,
    /// Whether the file has the name of its application, and not the shared name.
    is_named: bool,
}

/// Takes the folder out of the names of the files that the search paths find. Call it before the profiles are known.
pub fn locate(files: &mut [SpringFile], paths: &[String], findings: &mut Findings) -> Result {
    let patterns = paths.iter().map(|path| pattern(path)).collect::<Result<Vec<_>>>()?;
    let mut used = BTreeSet::new();
    for file in files {
        let Some((folder, name)) = file.application.rsplit_once('/') else { continue };
        let found =
            patterns.iter().zip(1..).filter_map(|(pattern, path)| Some((path, owner(pattern, folder)?)));
        let found: Vec<_> = found.collect();
        used.extend(found.iter().map(|(path, _)| *path));

        // A folder that is searched for every application serves more than one that is searched for its owner.
        if let Some((path, owner)) =
            found.into_iter().min_by_key(|(_, owner)| matches!(owner, FolderOwner::One(_)))
        {
            let owner = match owner {
                FolderOwner::All => None,
                FolderOwner::One(application) => Some(application),
            };
            file.place = SearchPlace { path, folder: folder.to_owned(), owner, is_named: false };
            file.application = name.to_owned();
        }
    }

    for ((path, pattern), number) in paths.iter().zip(&patterns).zip(1..) {
        if !pattern.is_empty() && !used.contains(&number) {
            findings.warn(format_args!("the search path {path} finds no file"));
        }
    }
    Ok(())
}

/// Gives the shared files in an application's own folder to that application. Call it once the profiles are known.
pub fn assign_owners(files: &mut Vec<SpringFile>, findings: &mut Findings) {
    files.retain_mut(|file| {
        file.place.is_named = file.application.rsplit('/').next() != Some(SHARED);
        let Some(owner) = &file.place.owner else { return true };
        if file.place.is_named && file.application != *owner {
            findings.skip(file.path.display(), format_args!("Spring searches its folder only for {owner}"));
            return false;
        }
        file.application.clone_from(owner);
        true
    });
}

/// Says which name an application must ask for, if its key has a folder.
pub fn warn_of_folder(key: &str, findings: &mut Findings) {
    let Some((folder, name)) = key.rsplit_once('/') else { return };
    let asked = format!("{}(_)", folder.replace('/', "(_)"));
    let served = if name == SHARED {
        format!("a name that begins with {asked}")
    } else {
        format!("the name {asked}{name}")
    };
    findings.warn(format_args!("an application gets {key} only if it asks for {served}"));
    findings.warn("if Spring's server has search-paths, give them with --search-paths");
}

/// The parts of a search path between its slashes.
fn pattern(path: &str) -> Result<Vec<&str>> {
    let parts: Vec<_> = path.trim().split('/').filter(|part| !matches!(*part, "" | ".")).collect();
    let rest = path.replacen(APPLICATION, "", 1);
    let has_mixed_part = parts.iter().any(|part| part.contains(APPLICATION) && part.contains('*'));
    if rest.contains(['{', '}', '?']) || has_mixed_part || parts.contains(&"..") {
        let failure = Failure::usage(format!("the search path {path} is not supported"));
        return Err(failure.advise(format!(
            "a folder's name may have * or, once in a path, {APPLICATION}; for a profile, name the files NAME-PROFILE.yml"
        )));
    }
    Ok(parts)
}

/// For whom the server searches a folder.
enum FolderOwner {
    All,
    One(String),
}

/// `None` if the pattern does not find the folder.
fn owner(pattern: &[&str], folder: &str) -> Option<FolderOwner> {
    owner_of_parts(pattern, &folder.split('/').collect::<Vec<_>>())
}

fn owner_of_parts(pattern: &[&str], folder: &[&str]) -> Option<FolderOwner> {
    let Some((wanted, later)) = pattern.split_first() else {
        return folder.is_empty().then_some(FolderOwner::All);
    };
    if *wanted == "**" {
        return (0..=folder.len()).find_map(|skipped| owner_of_parts(later, &folder[skipped..]));
    }
    let (name, below) = folder.split_first()?;
    let rest = owner_of_parts(later, below)?;
    match wanted.split_once(APPLICATION) {
        Some((before, after)) => {
            let application =
                name.strip_prefix(before)?.strip_suffix(after).filter(|name| !name.is_empty())?;
            Some(FolderOwner::One(application.to_owned()))
        }
        None => matches_stars(wanted, name).then_some(rest),
    }
}

/// Whether the name fits a pattern in which a star stands for any text.
fn matches_stars(pattern: &str, name: &str) -> bool {
    let Some((head, last)) = pattern.rsplit_once('*') else { return pattern == name };
    let mut pieces = head.split('*');
    let middle = name.strip_suffix(last).and_then(|name| name.strip_prefix(pieces.next()?));
    middle.is_some_and(|middle| {
        pieces.try_fold(middle, |rest, piece| Some(rest.split_once(piece)?.1)).is_some()
    })
}
