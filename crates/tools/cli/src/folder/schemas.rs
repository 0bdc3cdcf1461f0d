//! The schemas of the folder, compared with those of the server.

use super::files::DocumentFile;
use super::layout::DocumentFolder;
use super::server::{self, SchemaPin};
use super::submission::PlanSubmission;
use crate::built_in;
use crate::output::{compact, inert, note, unified};
use guardian_client::api::{Document, NewSchema, SchemaChange, SchemaVersionBody, operations};
use guardian_client::{Call, ProjectClient};
use guardian_toolkit::failure::{Failure, Result};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// A schema that differs from the one on the server.
#[derive(Clone, Debug)]
pub struct SchemaDifference {
    pub name: String,
    pub path: PathBuf,
    /// The newest version on the server; `None` for a new schema.
    pub before: Option<SchemaVersionBody>,
    /// The schema in the file.
    pub after: Document,
}

/// Compares the schemas of the folder with the newest versions on the server.
pub async fn compare(project: &ProjectClient, folder: &DocumentFolder) -> Result<Vec<SchemaDifference>> {
    if folder.documents.is_empty() {
        return Ok(Vec::new());
    }

    let existing: BTreeMap<String, u64> =
        server::schemas(project).await?.into_iter().map(|item| (item.name, item.version)).collect();
    let mut differences = Vec::new();
    let mut equal = Vec::new();
    for (name, path) in &folder.documents {
        let name = name.clone();
        let file = DocumentFile::read(path, folder.mode, false)?;
        let before: Option<SchemaVersionBody> = if existing.contains_key(&name) {
            Some(project.request(operations::get_schema(&name)).json().await?)
        } else {
            let registrable = built_in::require_other(project, &name).await;
            registrable.map_err(|failure| {
                failure
                    .during(path.display())
                    .or_advise("remove the file; a binding to this schema needs none")
            })?;
            None
        };

        let same =
            |schema: &SchemaVersionBody| compact(schema.schema.as_str()) == compact(file.content.as_str());
        let list = if before.as_ref().is_some_and(same) { &mut equal } else { &mut differences };
        list.push(SchemaDifference { name, path: file.path, before, after: file.content });
    }

    // The server resolves a reference when a version is registered. So an equal file needs a new version too, if it refers to
    // a file that has changed.
    let is_behind = |schema: &SchemaDifference| {
        let used = schema.before.iter().flat_map(|before| &before.uses);
        let mut followed = schema.followed().filter(|name| folder.documents.contains_key(*name));
        followed.any(|name| {
            !used.clone().any(|used| used.name == name && Some(&used.version) == existing.get(name))
        })
    };
    while let Some(at) = equal.iter().position(|schema| is_behind(schema) || schema.follows_any(&differences))
    {
        differences.push(equal.remove(at));
    }
    Ok(in_order_of_references(differences))
}

/// Each schema comes after those that it refers to. The server refuses what remains of a circle.
fn in_order_of_references(mut open: Vec<SchemaDifference>) -> Vec<SchemaDifference> {
    let mut ordered = Vec::new();
    while !open.is_empty() {
        let is_ready = |schema: &SchemaDifference| {
            let is_open = |name: &str| name != schema.name && open.iter().any(|other| other.name == name);
            !schema.references().any(|(name, _)| is_open(name))
        };
        ordered.push(open.remove(open.iter().position(is_ready).unwrap_or(0)));
    }
    ordered
}

/// Whether a schema, or one that it refers to, mentions `x-secret` or cannot be read. `new` has the planned versions.
pub async fn may_mark_secrets(project: &ProjectClient, new: &[SchemaDifference], schema: &SchemaPin) -> bool {
    const KEYWORD: &str = "\"x-secret\"";
    let mut open = vec![schema.clone()];
    let mut seen = BTreeSet::new();
    while let Some((name, version)) = open.pop() {
        if !seen.insert((name.clone(), version)) {
            continue;
        }
        if let Some(file) = new.iter().find(|file| file.name == name) {
            if file.after.as_str().contains(KEYWORD) {
                return true;
            }
            open.extend(file.references().map(|(name, version)| (name.to_owned(), version)));
        }
        let call = match version {
            Some(version) => project.request(operations::get_schema_version(&name, version)),
            None => project.request(operations::get_schema(&name)),
        };
        match call.json::<SchemaVersionBody>().await {
            Ok(stored) if !stored.schema.as_str().contains(KEYWORD) => {
                open.extend(stored.uses.into_iter().map(|used| (used.name, Some(used.version))));
            }
            Err(error) if error.problem().is_some_and(|problem| problem.status == 404) => {}
            _ => return true,
        }
    }
    false
}

impl SchemaDifference {
    /// The names of the schemas that it refers to, with their versions if it names any.
    fn references(&self) -> impl Iterator<Item = (&str, Option<u64>)> {
        let references = self.after.as_str().split("\"schema:").skip(1);
        references.filter_map(|rest| rest.split(['"', '#']).next()).map(|reference| {
            let (name, version) = reference.split_once('@').unwrap_or((reference, ""));
            (name, version.parse().ok())
        })
    }

    /// The other schemas that it refers to without a version.
    fn followed(&self) -> impl Iterator<Item = &str> {
        let newest = self.references().filter(|(name, version)| version.is_none() && *name != self.name);
        newest.map(|(name, _)| name)
    }

    /// Whether it refers to the newest version of one of these schemas.
    pub(super) fn follows_any(&self, schemas: &[Self]) -> bool {
        self.followed().any(|name| schemas.iter().any(|schema| schema.name == name))
    }

    /// Lets it refer to the files of the folder in place of versions that only the server has, and says so.
    pub(super) fn drop_versions_of_references(&mut self) {
        let pinned: BTreeSet<_> =
            self.references().filter_map(|(name, version)| Some((name, version?))).collect();
        let mut text = self.after.as_str().to_owned();
        for (name, version) in pinned {
            let path = self.path.display();
            note(&inert(&format!(
                "warning: {path} refers to {name}@{version}, for which the folder's {name} stands in"
            )));
            for end in ['"', '#'] {
                text = text
                    .replace(&format!("\"schema:{name}@{version}{end}"), &format!("\"schema:{name}{end}"));
            }
        }
        self.after = Document::from_checked(text.into());
    }

    /// The request that creates the version.
    pub fn call(&self, project: &ProjectClient) -> Call {
        let schema = self.after.clone();
        match &self.before {
            None => {
                let body = NewSchema { name: self.name.clone(), schema, mode: None };
                project.request(operations::create_schema(&body)).untyped()
            }
            Some(before) => {
                let call = project
                    .request(operations::update_schema(&self.name, &SchemaChange { schema, mode: None }));
                call.header("If-Match", format_args!("\"{}\"", before.item.version)).untyped()
            }
        }
    }

    /// Creates the version.
    pub async fn apply(&self, submission: &mut PlanSubmission<'_>) -> Result {
        let call = self.call(submission.project).query_if("message", submission.message);
        let explain = |error| Failure::from(error).during(self.path.display());
        if let Some(made) = submission.send(call, explain).await? {
            crate::schema_warnings::print(&self.path.display(), &made.json()?);
        }
        Ok(())
    }

    /// The unified diff.
    pub fn diff(&self) -> String {
        let diff = unified(self.before.as_ref().map(|schema| &schema.schema), Some(&self.after));
        if diff.is_empty() { "(a schema that it refers to has changed)\n".to_owned() } else { diff }
    }
}
