//! How `guardian edit` shows a document in the editor, and reads it back.

use crate::output::{note, pretty};
use crate::text_file::{self, text_of};
use guardian_client::api::Document;
use guardian_toolkit::document::{self, Conversion, Syntax};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::writer::yaml;
use std::path::Path;

/// The form of a document in the editor.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum EditFormat {
    Json,
    Yaml,
    /// The bytes of a string. The extension of its key lets the editor choose its colours.
    Text {
        extension: String,
    },
}

impl EditFormat {
    /// The most readable form that has the document exactly. A string of one line is a value, and not a file: an editor
    /// would add a line break to it.
    pub fn of(key: &str, document: &Document) -> Self {
        if text_of(document).is_some_and(|text| text.contains('\n') && user_files::check_text(&text).is_ok())
        {
            let extension = Path::new(key).extension().and_then(|extension| extension.to_str());
            return Self::Text { extension: extension.unwrap_or("txt").to_owned() };
        }
        if yaml::is_exact(document) { Self::Yaml } else { Self::Json }
    }

    pub fn extension(&self) -> &str {
        match self {
            Self::Json => "json",
            Self::Yaml => "yaml",
            Self::Text { extension } => extension,
        }
    }

    /// The prefix of a remark line.
    pub fn mark(&self) -> &'static str {
        match self {
            Self::Json => "//! ",
            Self::Yaml => "#! ",
            // A script may begin with `#!`.
            Self::Text { .. } => "#! guardian: ",
        }
    }

    /// The document in this form; `None` if the form cannot represent it.
    pub fn show(&self, document: &Document) -> Result<Option<String>> {
        match self {
            Self::Json => Ok(Some(pretty(document.as_str(), false) + "\n")),
            Self::Yaml => yaml::is_exact(document).then(|| yaml::from_json(document.as_str())).transpose(),
            Self::Text { .. } => Ok(text_of(document)),
        }
    }

    /// Reads the file that the editor has saved, without the remarks.
    pub fn read(&self, path: &Path, has_remarks: bool) -> Result<String> {
        let is_remark = |line: &&str| line.starts_with(self.mark().trim_end());
        if let Self::Text { .. } = self {
            let text = text_file::read(path)?;
            return Ok(text.split_inclusive('\n').filter(|line| !(has_remarks && is_remark(line))).collect());
        }
        Ok(document::read(path)?
            .lines()
            .filter(|line| !is_remark(line))
            .flat_map(|line| [line, "\n"])
            .collect())
    }

    /// What an edited text stands for. `old` is the document before the edit.
    pub fn parse(&self, text: &str, old: &Document) -> Result<Conversion> {
        let whole = |document: Document| Conversion::from(document.as_str().to_owned());
        match self {
            Self::Json => Ok(document::convert(text, Syntax::Json, "the document")?),
            Self::Yaml => {
                let new = document::convert(text, Syntax::Yaml, "the document")?;
                if text_of(old).is_some() && new.untyped().starts_with('"') && has_bare_lines(text) {
                    return Err(Failure::usage(
                        "this string of one line is edited as YAML, which would join your lines and drop their comments; \
                         to keep them, put `|` on the first line and indent the others",
                    ));
                }
                Ok(new)
            }
            Self::Text { .. } if text.is_empty() => {
                Err(Failure::usage("the text is empty; to store that, use `guardian set KEY --string ''`"))
            }
            Self::Text { .. } => match quoted(text) {
                Some(document) if text_of(old).is_none_or(|old| quoted(&old).is_none()) => {
                    note(
                        "note: the editor saved one string of JSON or YAML, so its content becomes the text",
                    );
                    Ok(whole(document))
                }
                _ => text_file::to_document(text, "the text").map(whole),
            },
        }
    }
}

/// Whether the YAML of a string has several lines, but neither quotes nor the mark of a block.
fn has_bare_lines(text: &str) -> bool {
    let is_content = |line: &&str| !line.is_empty() && !line.starts_with('#') && *line != "---";
    let mut lines = text.lines().map(str::trim).filter(is_content);
    lines.next().is_some_and(|first| !first.starts_with(['|', '>', '"', '\''])) && lines.next().is_some()
}

/// The string of a file that is nothing but one JSON string, or one block of YAML. A script may write these.
fn quoted(text: &str) -> Option<Document> {
    if let Ok(string) = serde_json::from_str::<String>(text) {
        return Document::from_value(&string).ok();
    }
    let is_block = matches!(text.lines().next(), Some("|" | "|-" | "|+"));
    is_block.then(|| document::parse(text, Syntax::Yaml, "the text").ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn string(text: &str) -> Document {
        Document::from_value(&text).expect("JSON")
    }

    fn text_in(saved: &Conversion) -> Option<String> {
        serde_json::from_str(saved.untyped()).ok()
    }

    #[test]
    fn only_a_string_with_a_line_break_opens_as_text() {
        assert_eq!(
            EditFormat::of("a/b.conf", &string("x\n")),
            EditFormat::Text { extension: "conf".to_owned() }
        );
        assert_eq!(EditFormat::of("colour", &string("blue")), EditFormat::Yaml);
    }

    #[test]
    fn lines_that_are_added_to_a_string_of_one_line_are_not_joined() {
        let saved =
            |text| EditFormat::Yaml.parse(text, &string("deny a;")).ok().and_then(|new| text_in(&new));
        assert_eq!(saved("deny a;\ndeny b; # why\n"), None);
        assert_eq!(saved("|\n  deny a;\n  deny b; # why\n").as_deref(), Some("deny a;\ndeny b; # why\n"));
        assert_eq!(saved("# why\ndeny b;\n").as_deref(), Some("deny b;"));
    }

    #[test]
    fn a_script_may_still_write_a_text_as_json_or_yaml() {
        for (old, saved, expected) in [
            ("a\n", "\"b\\nc\\n\"\n", "b\nc\n"),
            ("a\n", "|\n  b\n  c\n", "b\nc\n"),
            ("a\n", "{\"b\": 1}\n", "{\"b\": 1}\n"),
            ("\"a\"\n", "\"b\"\n", "\"b\"\n"),
        ] {
            let document = EditFormat::of("a", &string(old)).parse(saved, &string(old)).expect("a document");
            assert_eq!(text_in(&document).as_deref(), Some(expected), "{saved}");
        }
    }
}
