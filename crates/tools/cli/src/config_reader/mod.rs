//! Makes a config's document of a file, where that takes knowledge of the config. Its schema says which type an ambiguous
//! value of YAML has, and the copies of its secrets become secrets too. Any other file needs no request.

mod schemas;

use crate::folder::server::{KeyTrace, SchemaPin};
use crate::invocation::Invocation;
use crate::output::note;
use crate::secret::{SecretArgs, is_within, places, suspect};
use guardian_client::api::{BindingField, ConfigBody, Document, operations};
use guardian_client::{EnvironmentClient, Error, ProjectClient};
use guardian_toolkit::document::{self, AmbiguousValue, Conversion, ScalarType};
use guardian_toolkit::failure::Result;
use schemas::SchemaLibrary;
use std::collections::BTreeSet;

/// Reads each schema at most once.
#[derive(Debug)]
pub struct ConfigReader {
    project: ProjectClient,
    schemas: SchemaLibrary,
    /// Whether the values that look like passwords count as secrets.
    pub seals_suspects: bool,
}

impl ConfigReader {
    pub fn new(project: &ProjectClient) -> Self {
        Self { project: project.clone(), schemas: SchemaLibrary::default(), seals_suspects: false }
    }

    /// Takes a schema that is about to be registered for the newest version.
    pub fn plan_schema(&mut self, name: &str, schema: &Document) {
        self.schemas.plan(name, schema);
    }

    /// The document of a file that has a whole config or layer. It names the copies of secrets as its secrets.
    pub async fn document(&mut self, file: &Conversion, config: &KeyTrace) -> Result<Document> {
        self.part(file, config, |pointer| Some(pointer.to_owned())).await
    }

    /// As [`Self::document`]. `place` gives the pointer that a value of the file has in the config, if it has one.
    pub async fn part(
        &mut self,
        file: &Conversion,
        config: &KeyTrace,
        place: impl Fn(&str) -> Option<String>,
    ) -> Result<Document> {
        if !file.is_settled() {
            self.load(config).await?;
        }
        let content = document::typed(file, |value| self.meant(config, &place(&value.pointer)?, value))?;

        let suspects =
            if self.seals_suspects { suspect::sealable(&suspect::find("", &content)) } else { Vec::new() };
        let is_secret = |pointer: &str| {
            config.secrets.iter().chain(&suspects).any(|secret| is_within(pointer, secret))
                || self.schemas.marks_secret(&config.schemas, pointer)
        };
        let copies = file.copies_of(|pointer| place(pointer).is_some_and(|pointer| is_secret(&pointer)));
        Ok(content.with_secrets(copies.iter().filter_map(|copy| place(copy)).collect()))
    }

    /// Reads the schemas that [`Self::meant`] needs.
    pub async fn load(&mut self, config: &KeyTrace) -> Result {
        Box::pin(self.schemas.load(&self.project, &config.schemas)).await
    }

    /// The type that the schema gives to the value at a pointer of the config.
    pub fn meant(&self, config: &KeyTrace, pointer: &str, value: &AmbiguousValue) -> Option<ScalarType> {
        let types = self.schemas.types(&config.schemas, pointer);
        match (types.contains(&ScalarType::Text), types.contains(&value.other_type)) {
            (true, false) => Some(ScalarType::Text),
            (false, true) => Some(value.other_type),
            _ => None,
        }
    }
}

/// The document of the argument of a write. Adds the copies of its secrets to `marks`. `place` is as in
/// [`ConfigReader::part`].
pub async fn argument(
    invocation: &Invocation,
    key: &str,
    file: &Conversion,
    binding: &BindingField,
    marks: &mut SecretArgs,
    seals_suspects: bool,
    place: impl Fn(&str) -> Option<String>,
) -> Result<Document> {
    let mut config = KeyTrace::for_file(file, &invocation.environment()?, key).await?.bound(binding);
    config.secrets.extend(marks.secret.iter().cloned());
    config.secrets.retain(|secret| !marks.unseal.contains(secret));
    let mut reader = ConfigReader { seals_suspects, ..ConfigReader::new(&invocation.project()?) };
    let content = reader.part(file, &config, place).await?;

    let copies: Vec<String> =
        content.secrets().iter().filter(|copy| !marks.unseal.contains(copy)).cloned().collect();
    if !copies.is_empty() {
        note(&format!("note: copies of a secret are sealed too: {}", places(&copies)));
    }
    marks.secret.extend(copies);
    Ok(content.with_secrets(Vec::new()))
}

impl KeyTrace {
    pub fn of(config: &ConfigBody) -> Self {
        let schemas = config.meta.schema.iter().map(|schema| (schema.name.clone(), Some(schema.version)));
        Self { secrets: config.content.secrets().iter().cloned().collect(), schemas: schemas.collect() }
    }

    /// What a file needs to know of the config that it is written to; nothing if that is missing or may not be read.
    pub async fn for_file(file: &Conversion, environment: &EnvironmentClient, key: &str) -> Result<Self> {
        if file.is_settled() {
            return Ok(Self::default());
        }
        let call = environment.request(operations::get_config(key)).query("reveal", false);
        let config = unless_unavailable(Box::pin(call.json::<ConfigBody>()).await)?;
        Ok(config.as_ref().map_or_default(Self::of))
    }

    /// The config after a write with this binding.
    pub fn bound(self, binding: &BindingField) -> Self {
        let schemas: BTreeSet<SchemaPin> = match binding {
            BindingField::Missing => return self,
            BindingField::Null => BTreeSet::new(),
            BindingField::Named(binding) => [(binding.name.clone(), binding.version)].into(),
        };
        Self { schemas, ..self }
    }
}

/// `None` for what is missing, is no longer kept, or may not be read.
pub fn unless_unavailable<T>(read: std::result::Result<T, Error>) -> Result<Option<T>> {
    match read {
        Err(error) if error.problem().is_some_and(|problem| matches!(problem.status, 403 | 404 | 410)) => {
            Ok(None)
        }
        read => Ok(Some(read?)),
    }
}
