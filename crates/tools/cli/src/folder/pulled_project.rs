//! What `pull` reads from the server, which files that changes, and which local edits those changes would lose.

use super::layout::FolderLayout;
use super::local_edits::{self, ReplacedFile};
use super::manifest::{FILE, Manifest};
use super::marks::{self, FileMarks};
use super::pulled::PulledVersions;
use super::reader::ServerReader;
use super::rewrite::{FileFormat, FolderRewrite};
use super::server::{self, ServerConfigs};
use crate::config_reader::ConfigReader;
use crate::output::{inert, note};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use guardian_client::ProjectClient;
use guardian_client::api::{BaseField, Document, LayerModeBody, SchemaVersionBody, operations};
use guardian_toolkit::document::{convert_file, read, typed};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// How many histories are read at one time.
const CONCURRENT_READS: usize = 16;

/// The state of the server, as far as the folder covers it.
pub(super) struct PulledProject {
    schemas: BTreeMap<String, SchemaVersionBody>,
    /// The configs and the deleted keys of each environment that exists.
    environments: BTreeMap<String, (ServerConfigs, BTreeSet<String>)>,
    /// By environment.
    marks: BTreeMap<String, FileMarks>,
    /// The configs that are not as a folder has left them.
    pub(super) versions: PulledVersions,
}

impl PulledProject {
    pub(super) async fn read(project: &ProjectClient, manifest: &Manifest) -> Result<Self> {
        let mut environments = BTreeMap::new();
        let mut all_marks = BTreeMap::new();
        let mut versions = PulledVersions::default();
        let mut reader = ServerReader::new(project);
        for name in manifest.bases_first() {
            let has_base = matches!(manifest.environments[name].base, BaseField::Named(_));
            match marks::marked_configs(&mut reader, name, has_base).await? {
                Some((configs, marked)) => {
                    for (key, config) in &configs.own {
                        let sealed = configs.traces.get(key).map_or_default(|trace| trace.secrets.clone());
                        let mark = marked.get(key).and_then(|mark| mark.digest.as_ref());
                        if mark
                            .is_none_or(|mark| *mark != marks::digest(&config.content, config.mode, &sealed))
                        {
                            versions.add(name, key, config.version);
                        }
                    }
                    all_marks.insert(name.clone(), marked);
                    environments.insert(name.clone(), (configs, server::deleted(project, name).await?));
                }
                None => note(&format!(
                    "warning: the server has no environment {name}, so its files were not changed"
                )),
            }
        }
        Ok(Self { schemas: schemas(project).await?, environments, marks: all_marks, versions })
    }

    /// Adds the bindings of the configs to the manifest.
    pub(super) fn bind(&self, manifest: &mut Manifest) -> Result {
        let mut bindings = BTreeMap::<&str, BTreeSet<Option<String>>>::new();
        let configs = self.environments.values().flat_map(|(configs, _)| &configs.own);
        for (key, config) in configs.filter(|(_, config)| config.mode != LayerModeBody::Hide) {
            let binding = config.binding.as_ref().map(|(name, pin)| match pin {
                Some(version) => format!("{name}@{version}"),
                None => name.clone(),
            });
            bindings.entry(key).or_default().insert(binding);
        }
        for (key, mut found) in bindings {
            match found.pop_first().filter(|_| found.is_empty()) {
                Some(binding) => manifest.bind(key, binding)?,
                // The environments bind this key differently, but the manifest has only one binding per key. Picking
                // one would make `apply` change the binding in the other environments.
                None => note(&format!(
                    "warning: {key} has different bindings in the environments, so none was pulled"
                )),
            }
        }
        Ok(())
    }

    /// The documents of the files, with the types that the schemas on the server give to their values.
    pub(super) async fn read_files(
        &self,
        project: &ProjectClient,
        layout: &FolderLayout,
    ) -> Result<BTreeMap<PathBuf, Document>> {
        let mut documents = BTreeMap::new();
        for path in layout.schemas.documents.values() {
            let schema = convert_file(path).and_then(|file| typed(&file, |_| None));
            documents.extend(schema.ok().map(|schema| (path.clone(), schema)));
        }

        let mut reader = ConfigReader::new(project);
        for (environment, (configs, _)) in &self.environments {
            for folder in layout.layers(environment) {
                for (key, path) in folder.documents.iter().filter(|(_, path)| !folder.is_text(path)) {
                    let Ok(file) = convert_file(path) else { continue };
                    let config = configs.traces.get(key).cloned().unwrap_or_default();
                    match reader.document(&file, &config).await {
                        Err(failure) if failure.status == exit::USAGE => {}
                        document => documents.extend([(path.clone(), document?.with_secrets(Vec::new()))]),
                    }
                }
            }
        }
        Ok(documents)
    }

    /// The files that would be lost, except those that `--prune` is about.
    pub(super) async fn edited_files(
        &self,
        project: &ProjectClient,
        layout: &FolderLayout,
        rewrite: &FolderRewrite,
    ) -> Result<Vec<String>> {
        let replaced = rewrite.replaced();
        let is_lost = |path: &PathBuf| replaced.contains(path) && !is_blank(path);

        let mut edits = Vec::new();
        for (name, path) in layout.schemas.documents.iter().filter(|(_, path)| is_lost(path)) {
            let Some(newest) = self.schemas.get(name) else { continue };
            let is_stored = match rewrite.readings(path, false).first() {
                Some(file) => local_edits::is_stored_schema(project, name, newest.item.version, file).await?,
                None => false,
            };
            edits.extend((!is_stored).then(|| path.display().to_string()));
        }

        for (name, (configs, deleted)) in &self.environments {
            let environment = project.environment(name);
            let marks = self.marks.get(name);
            for folder in layout.layers(name).iter().filter(|folder| folder.mode != LayerModeBody::Hide) {
                let edit = async |key: &String, path: &PathBuf| -> Result<Option<String>> {
                    for content in &rewrite.readings(path, folder.is_text(path)) {
                        let file = ReplacedFile {
                            key,
                            mode: folder.mode,
                            content,
                            secrets: configs.traces.get(key).map_or_default(|trace| trace.secrets.clone()),
                            mark: marks.and_then(|marks| marks.get(key)?.digest.as_deref()),
                        };
                        if file.is_stored(&environment).await? {
                            return Ok(None);
                        }
                    }
                    Ok(Some(path.display().to_string()))
                };

                let is_known = |key: &String| configs.own.contains_key(key) || deleted.contains(key);
                let checks: Vec<_> = (folder.documents.iter())
                    .filter(|(key, path)| is_known(key) && is_lost(path))
                    .map(|(key, path)| Box::pin(edit(key, path)))
                    .collect();
                let found: Vec<_> = stream::iter(checks).buffered(CONCURRENT_READS).try_collect().await?;
                edits.extend(found.into_iter().flatten());
            }
        }
        Ok(edits)
    }

    /// The bindings of single keys that would be lost.
    pub(super) async fn edited_bindings(
        &self,
        project: &ProjectClient,
        before: &Manifest,
        after: &Manifest,
    ) -> Result<Vec<String>> {
        let mut edits = Vec::new();
        for (key, binding) in
            before.bindings.iter().filter(|(key, binding)| after.bindings.get(*key) != Some(*binding))
        {
            let Some(schema) = binding else { continue };
            let mut was_bound = false;
            for name in self.environments.keys() {
                was_bound =
                    was_bound || local_edits::was_bound(&project.environment(name), key, schema).await?;
            }
            edits.extend((!was_bound).then(|| format!("{FILE}: the binding of {key}")));
        }
        Ok(edits)
    }

    /// Works out the changes to the files. Without `prune`, a file is removed only if the server shows what became of
    /// its document.
    pub(super) fn rewrite(
        &self,
        mut rewrite: FolderRewrite,
        layout: &FolderLayout,
        format: FileFormat,
        prune: bool,
    ) -> Result<FolderRewrite> {
        // The files without a document on the server, and whether the server explains that.
        let mut left = Vec::new();
        for (name, schema) in &self.schemas {
            rewrite.put(&layout.schemas, name, &schema.schema, format)?;
        }
        // A deleted schema leaves no record, so its file looks like one that was never applied.
        let others = layout.schemas.documents.iter().filter(|(name, _)| !self.schemas.contains_key(*name));
        left.extend(others.map(|(_, path)| (path, false)));

        for (environment, (configs, deleted)) in &self.environments {
            for folder in layout.layers(environment) {
                for (key, config) in configs.own.iter().filter(|(_, config)| config.mode == folder.mode) {
                    rewrite.put(folder, key, &config.content, format)?;
                }
                left.extend(folder.documents.iter().filter_map(|(key, path)| match configs.own.get(key) {
                    Some(config) => (config.mode != folder.mode).then_some((path, true)),
                    None => Some((path, deleted.contains(key))),
                }));
            }
        }

        for (path, is_explained) in left {
            if is_explained || prune {
                rewrite.remove(path)?;
            } else {
                let path = inert(&path.to_string_lossy());
                note(&format!(
                    "warning: kept {path}, of which the server has no record. Add --prune to remove it."
                ));
            }
        }
        Ok(rewrite)
    }
}

/// Whether a file has no value that could be lost.
fn is_blank(path: &Path) -> bool {
    read(path).is_ok_and(|text| text.trim().is_empty())
}

/// The newest version of each schema.
async fn schemas(project: &ProjectClient) -> Result<BTreeMap<String, SchemaVersionBody>> {
    let mut schemas = BTreeMap::new();
    for item in server::schemas(project).await? {
        let schema: SchemaVersionBody = project.request(operations::get_schema(&item.name)).json().await?;
        schemas.insert(item.name, schema);
    }
    Ok(schemas)
}

impl Manifest {
    /// Adds a binding for exactly this key, unless an existing pattern already gives the key that binding.
    fn bind(&mut self, key: &str, schema: Option<String>) -> Result {
        let wanted = schema.as_deref().map(crate::config::binding).transpose().map_err(Failure::usage)?;
        let present = self.binding(key)?;
        if schema.is_none() && present.is_missing() || wanted.as_ref() == Some(&present) {
            return Ok(());
        }
        self.bindings.insert(key.to_owned(), schema);
        Ok(())
    }
}
