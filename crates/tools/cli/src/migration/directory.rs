//! Reads a folder with one file per config.

use super::declared_texts::DeclaredTexts;
use super::findings::Findings;
use super::options::MigrationOptions;
use super::walk::{self, FoundFile};
use crate::folder::texts::{declaration, require_key};
use crate::text_file;
use guardian_toolkit::document::{self, Conversion, ScalarType, Syntax};
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// Reads the files whose names have the prefix.
pub fn read(folder: &Path, prefix: &str, options: &MigrationOptions) -> Result<Findings> {
    let mut findings = Findings::default();
    let files = walk::files(folder, &|name| walk::has_prefix(name, prefix), &mut findings)?;
    let declared = DeclaredTexts::of(folder)?;

    let mut paths = BTreeMap::new();
    for file in &files {
        let shown = file.path.display();
        match Syntax::of(&file.path) {
            _ if declared.is_manifest(&file.name) => findings.skip(shown, "it declares the texts"),
            _ if declared.contains(&file.name) && !file.is_hidden() => {
                require_key(file.name[prefix.len()..].trim_start_matches('/'), &file.path)?;
                findings.texts.insert(file.name.clone());
                findings.add(file.name.clone(), text_file::document(&file.path)?);
            }
            Some(Syntax::Env(_)) if !options.dotenv => {
                findings.skip(shown, ".env files often hold secrets; add --dotenv to import them");
            }
            Some(_) if !file.stem().starts_with(prefix) => {
                findings.skip(shown, "its name has the prefix only together with the extension");
            }
            Some(syntax) => {
                if findings.skip_blank(&file.path, syntax)? {
                    continue;
                }
                if let Some(other) = paths.insert(file.stem(), &file.path) {
                    let both = format!("{} and {shown} are the same document", other.display());
                    return Err(Failure::usage(both).advise("remove one of them"));
                }
                let content = content(&file.path, syntax, options)?;
                findings.add(file.stem().to_owned(), document::typed(&content, |_| Some(ScalarType::Text))?);
                if !content.is_settled() {
                    findings.unsettled.insert(file.stem().to_owned(), content);
                }
            }
            None if options.text => add_text(file, options, &mut findings)?,
            None => findings.skip(shown, "its type is unknown; add --text to import it as a string"),
        }
    }

    if let Some((_, path)) = paths.first_key_value().filter(|_| options.text && findings.texts.is_empty()) {
        let name = path.strip_prefix(folder).unwrap_or(path).to_string_lossy();
        findings.warn(format_args!(
            "--text still converts files of known types, such as {name}, which lose their extensions and comments. To \
             keep one as it is, declare it in a guardian.yaml in the folder: {}",
            declaration(&name)
        ));
    }
    Ok(findings)
}

/// The document in a file. Properties are sorted, so that a file with another order changes no config.
fn content(path: &Path, syntax: Syntax, options: &MigrationOptions) -> Result<Conversion> {
    if let (Syntax::Env(_), Some(references)) = (syntax, options.variables) {
        return Ok(document::convert(
            &document::read(path)?,
            Syntax::Env(references),
            &path.display().to_string(),
        )?);
    }
    let content = document::convert_file(path)?;
    if syntax != Syntax::Properties {
        return Ok(content);
    }
    let values = serde_json::from_str::<BTreeMap<String, String>>(content.untyped());
    let sorted = values.and_then(|values| serde_json::to_string(&values));
    sorted.map(Conversion::from).map_err(|error| Failure::usage(format!("{}: {error}", path.display())))
}

/// Adds a file as a string. Its config keeps the extension.
fn add_text(file: &FoundFile, options: &MigrationOptions, findings: &mut Findings) -> Result {
    let bytes = fs::read(&file.path).map_err(|error| walk::unreadable(&file.path, &error))?;
    match user_files::decode(&bytes) {
        Ok(text) if text.is_empty() => findings.skip(file.path.display(), "the file is empty"),
        Ok(text) => findings.add_text(file.name.clone(), &text),
        Err(_) => findings.add_binary(file.name.clone(), &bytes, options.binary),
    }
    Ok(())
}
