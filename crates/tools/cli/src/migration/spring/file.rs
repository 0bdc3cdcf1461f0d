//! A file in the folder of a Spring Cloud Config server.

use super::search::SearchPlace;
use super::section::SpringSection;
use super::source;
use crate::migration::findings::Findings;
use crate::migration::walk::FoundFile;
use guardian_toolkit::document::Syntax;
use guardian_toolkit::failure::Result;
use std::path::PathBuf;

/// The name of the files that apply to all applications of their folder.
pub const SHARED: &str = "application";
/// The extensions of the files that Spring takes properties from. A later one overrides an earlier one.
const EXTENSIONS: [&str; 3] = ["yaml", "yml", "properties"];

/// A file of one application and at most one profile.
#[derive(Debug)]
pub struct SpringFile {
    pub path: PathBuf,
    /// The application, with its folder unless a search path finds that. Until the profiles are known, the name includes
    /// the profile.
    pub application: String,
    pub profile: Option<String>,
    pub place: SearchPlace,
    /// The position in [`EXTENSIONS`]; `None` for JSON and TOML.
    pub rank: Option<usize>,
    /// `None` if the file has no properties for Spring: it is JSON, TOML, or a list or scalar in YAML.
    pub sections: Option<Vec<SpringSection>>,
}

impl SpringFile {
    /// Reads a file; `None` if it is skipped.
    pub fn read(file: &FoundFile, findings: &mut Findings) -> Result<Option<Self>> {
        let path = file.path.clone();
        let shown = file.path.display();
        let documents = match Syntax::of(&path) {
            Some(Syntax::Properties) => Some(source::properties(&path, findings)?),
            Some(Syntax::Yaml) => source::yaml(&path, findings)?,
            Some(syntax) if syntax.is_structured() => {
                if findings.skip_blank(&path, syntax)? {
                    return Ok(None);
                }
                None
            }
            _ => {
                findings.skip(shown, "it is no YAML or properties file");
                return Ok(None);
            }
        };

        let mut values = documents.iter().flatten().flatten().filter_map(|property| property.json.as_ref());
        if values.any(|json| json.contains("${")) {
            findings.warn(format_args!("{shown} has placeholders; they stay text for Spring to resolve"));
        }

        let sections = documents.map(|documents| {
            let documents = documents.into_iter().filter(|properties| !properties.is_empty());
            documents.map(|properties| SpringSection::new(properties, findings)).collect::<Result<Vec<_>>>()
        });
        let extension = path.extension().unwrap_or_default();
        let rank = EXTENSIONS.iter().position(|known| extension.eq_ignore_ascii_case(known));
        let application = file.stem().to_owned();
        let place = SearchPlace::default();
        Ok(Some(Self { path, application, profile: None, place, rank, sections: sections.transpose()? }))
    }

    pub fn sections(&self) -> &[SpringSection] {
        self.sections.as_deref().unwrap_or_default()
    }

    /// Whether the file has nothing but comments.
    pub fn is_empty(&self) -> bool {
        self.sections.as_ref().is_some_and(Vec::is_empty)
    }
}

/// The name of the shared application in the folder of an application.
pub fn shared_name(application: &str) -> String {
    format!("{}{SHARED}", &application[..application.rfind('/').map_or(0, |at| at + 1)])
}
