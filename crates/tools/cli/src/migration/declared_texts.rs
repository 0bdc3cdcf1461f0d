//! The texts of an imported folder: those that a `guardian.yaml` in it declares, or the one beside it if the folder is
//! that of an environment.

use crate::folder::texts::TextPatterns;
use crate::folder::{EnvironmentSettings, MANIFEST_FILE};
use guardian_toolkit::document::{self, Syntax};
use guardian_toolkit::failure::Result;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;

/// The part of a manifest that an import needs. The project and the environment are those of the command.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct DeclaredTexts {
    texts: TextPatterns,
    environments: BTreeMap<String, EnvironmentSettings>,
    /// Whether the manifest is in the imported folder.
    #[serde(skip)]
    is_inside: bool,
}

impl DeclaredTexts {
    pub fn of(folder: &Path) -> Result<Self> {
        if let Some(own) = Self::read(folder)? {
            return Ok(Self { is_inside: true, ..own });
        }

        let folder = folder.canonicalize().unwrap_or_default();
        let outer = folder.parent().map(Self::read).transpose()?.flatten();
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        Ok(outer.filter(|outer| outer.environments.contains_key(&*name)).unwrap_or_default())
    }

    /// Whether the file with this path in the imported folder is a text.
    pub fn contains(&self, name: &str) -> bool {
        let in_environment = name
            .split_once('/')
            .filter(|(first, _)| self.is_inside && self.environments.contains_key(*first));
        self.texts.matches(in_environment.map_or(name, |(_, rest)| rest))
    }

    /// Whether the file is the declaration itself, and so no config.
    pub fn is_manifest(&self, name: &str) -> bool {
        self.is_inside && name == MANIFEST_FILE
    }

    /// `None` if the folder declares no texts. A file that does not mention them may have any content.
    fn read(folder: &Path) -> Result<Option<Self>> {
        let path = folder.join(MANIFEST_FILE);
        let text = path.is_file().then(|| document::read(&path).ok()).flatten();
        let Some(text) = text.filter(|text| text.contains("texts")) else { return Ok(None) };

        let declared: Self =
            user_files::deserialize(&text, Syntax::Yaml).map_err(|error| error.in_file(path.display()))?;
        declared.texts.check(&path)?;
        Ok((!declared.texts.is_empty()).then_some(declared))
    }
}
