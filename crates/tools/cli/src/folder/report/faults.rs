//! Traces the failure of a plan back to the files and lines that have caused it.

use super::wording::{unexpected_member, without_value};
use crate::folder::layout::{DocumentFolder, FolderLayout};
use crate::folder::manifest::{FILE, Manifest};
use guardian_client::api::{Code, LayerModeBody, ProblemBody, ViolationBody};
use guardian_toolkit::exit;
use guardian_toolkit::failure::Failure;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::iter::once;
use std::path::{Path, PathBuf};
use user_files::{ReadError, Syntax, lines_along, read_text};

/// One error of a plan. Its message quotes no value of a config.
#[derive(Debug)]
pub struct FileFault {
    /// The path from the root of the repository.
    pub path: String,
    /// The line, from 1.
    pub line: usize,
    /// The kind of the error, as a title.
    pub check: String,
    pub message: String,
    /// What is wrong with a flag. It quotes values, so it is only for a terminal.
    pub quote: Option<String>,
}

impl FileFault {
    /// The errors behind a failure: at least one. An error that has no file belongs to the manifest.
    pub fn behind(failure: &Failure, folder: &Path) -> Vec<Self> {
        let manifest = Manifest::read(folder).ok().flatten().unwrap_or_default();
        let layout = FolderLayout::scan(folder, &manifest).ok().filter(|_| !manifest.project.is_empty());
        let sources = FaultSources { manifest_path: folder.join(FILE), manifest, layout };
        // The name of a text may be the start of another name.
        let paths = sources.documents().map(|(_, path)| path);
        let named = paths
            .filter(|path| failure.message().starts_with(&*path.to_string_lossy()))
            .max_by_key(|path| path.as_os_str().len());
        let named = named.unwrap_or(&sources.manifest_path);
        let faults = match &failure.problem {
            Some(problem) => sources.violations(problem, named, failure.code == Some(Code::InvalidSchema)),
            None if failure.status == exit::USAGE => sources.syntax_errors(),
            None => Vec::new(),
        };
        if !faults.is_empty() {
            return faults;
        }
        let message = failure.message().trim_start_matches(&format!("{}: ", named.display()));
        let lines: Vec<_> = once(message).chain(failure.details().iter().map(String::as_str)).collect();
        // The refusal of a value whose type is open.
        let line = message.strip_prefix("line ").and_then(|rest| rest.split([',', ':']).next()?.parse().ok());
        vec![Self::new(named, line, "The plan failed", lines.join("; "))]
    }

    fn new(path: &Path, line: Option<usize>, check: &str, message: String) -> Self {
        Self {
            path: in_repository(path),
            line: line.unwrap_or(1),
            check: check.to_owned(),
            message,
            quote: None,
        }
    }
}

/// The files of the folder, as far as they can be listed.
struct FaultSources {
    manifest_path: PathBuf,
    manifest: Manifest,
    layout: Option<FolderLayout>,
}

impl FaultSources {
    fn documents(&self) -> impl Iterator<Item = (&DocumentFolder, &PathBuf)> {
        let folders = self
            .layout
            .iter()
            .flat_map(|layout| once(&layout.schemas).chain(layout.environments.values().flatten()));
        folders
            .filter(|folder| folder.mode != LayerModeBody::Hide)
            .flat_map(|folder| folder.documents.values().map(move |path| (folder, path)))
    }

    /// The first error of every file that cannot be read. The plan itself stops at the first such file.
    fn syntax_errors(&self) -> Vec<FileFault> {
        let fault = |path: &Path, error: ReadError| {
            FileFault::new(path, error.line(), "Invalid syntax", error.public_cause())
        };
        let manifest = &self.manifest_path;
        // A link may have been refused, and must not be followed here.
        if !manifest.is_symlink()
            && let Ok(text) = read_text(manifest)
            && let Err(error) = user_files::deserialize::<Manifest>(&text, Syntax::Yaml)
        {
            return vec![fault(manifest, error)];
        }
        let parse = |path: &Path| user_files::convert(&read_text(path)?, syntax(path));
        let parsed = self.documents().filter(|(folder, path)| !folder.is_text(path));
        parsed.filter_map(|(_, path)| Some(fault(path, parse(path).err()?))).collect()
    }

    /// The violations of a refusal. `named` is the file of the refused step.
    fn violations(&self, problem: &ProblemBody, named: &Path, is_schema: bool) -> Vec<FileFault> {
        // After a colon, the detail may repeat a violation with its value.
        let reason = problem.detail.split(": ").next().unwrap_or_default();
        let fault = |files: &[&Path], error: &ViolationBody, message: String| {
            let pointer = unexpected_member(error).unwrap_or_else(|| error.pointer.clone());
            let lines =
                |path: &Path| lines_along(&read_text(path).unwrap_or_default(), syntax(path), &pointer);
            // Of several layers, the error is placed in the file that has the longest part of the pointer.
            let nearest =
                files.iter().map(|path| (*path, lines(path))).min_by_key(|(_, lines)| Reverse(lines.len()));
            let (path, lines) = nearest.unwrap_or((named, Vec::new()));
            let quote = (error.keyword == "flag").then(|| error.message.clone());
            FileFault { quote, ..FileFault::new(path, lines.last().copied(), &problem.title, message) }
        };

        let mut faults = Vec::new();
        let files = match (&problem.environment, &problem.key) {
            (Some(environment), Some(key)) => self.layers(environment, key),
            _ => vec![named],
        };
        for error in problem.errors.iter().flatten() {
            let text = if is_schema {
                format!("{}: {}", error.pointer, error.message)
            } else {
                without_value(error)
            };
            faults.push(fault(&files, error, format!("{text} ({reason})")));
        }

        let failures = problem.failures.as_deref().unwrap_or_default();
        // An error in the file of a base comes once for each environment that inherits it.
        let mut seen: BTreeMap<_, usize> = BTreeMap::new();
        for failure in failures {
            let environment = &failure.environment;
            let key = &failure.key;
            for error in &failure.errors {
                let message = format!("{environment}/{key}: {} ({reason})", without_value(error));
                let found = fault(&self.layers(environment, key), error, message);
                let at = *seen.entry((found.path.clone(), key, without_value(error))).or_insert(faults.len());
                match faults.get_mut(at) {
                    Some(first) => first.message.extend(["; also in ", environment.as_str()]),
                    None => faults.push(found),
                }
            }
        }

        let unlisted = problem.total.unwrap_or_default().saturating_sub(failures.len() as u64);
        if unlisted > 0 {
            faults.push(FileFault::new(
                named,
                None,
                &problem.title,
                format!("{reason}; not listed: {unlisted}"),
            ));
        }
        faults
    }

    /// The files that make the document of a config, from its environment down.
    fn layers(&self, environment: &str, key: &str) -> Vec<&Path> {
        let mut files = Vec::new();
        let chain = self.manifest.chain(environment);
        for folder in chain.filter_map(|name| Some(self.layout.as_ref()?.layers(name))).flatten() {
            let Some(path) = folder.documents.get(key) else { continue };
            files.push(path.as_path());
            if folder.mode != LayerModeBody::Merge {
                break;
            }
        }
        files
    }
}

fn syntax(path: &Path) -> Syntax {
    Syntax::of(path).unwrap_or(Syntax::Json)
}

/// The path from the root of its Git repository, or else from the working directory.
fn in_repository(path: &Path) -> String {
    let whole =
        path.canonicalize().or_else(|_| std::path::absolute(path)).unwrap_or_else(|_| path.to_owned());
    let current = std::env::current_dir().unwrap_or_default();
    let root = whole.ancestors().find(|folder| folder.join(".git").exists()).unwrap_or(&current);
    whole.strip_prefix(root).unwrap_or(path).display().to_string()
}
