//! A text as a file: a config whose document is one string, byte for byte. Unlike other files that users save, it keeps
//! its byte order mark and is never converted from another encoding, because a program will read these bytes.

use guardian_client::api::Document;
use guardian_toolkit::failure::{Failure, Result};
use std::fmt::Display;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

/// The server's limit for a document.
const DOCUMENT_BYTES_MAX: usize = 1024 * 1024;

/// The text of a document; `None` if it is no string.
pub fn text_of(document: &Document) -> Option<String> {
    document.parse().ok()
}

/// The document of a file.
pub fn document(path: &Path) -> Result<Document> {
    to_document(&read(path)?, path.display())
}

/// Reads the exact text of a file.
pub fn read(path: &Path) -> Result<String> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(DOCUMENT_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(|error| Failure::usage(format!("cannot read {}: {error}", path.display())))?;
    if bytes.len() > DOCUMENT_BYTES_MAX {
        return Err(too_large(path.display()));
    }

    String::from_utf8(bytes).map_err(|error| {
        let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        let line = valid.split(|byte| *byte == b'\n').count();
        Failure::usage(format!(
            "{}: line {line}: the file is not UTF-8 here; save it as UTF-8",
            path.display()
        ))
    })
}

/// The document of a text. Refuses the traces of accidents, such as the markers of a merge conflict.
pub fn to_document(text: &str, name: impl Display) -> Result<Document> {
    user_files::check_text(text).map_err(|error| error.in_file(&name))?;
    let document = Document::from_value(&text).map_err(|error| Failure::usage(format!("{name}: {error}")))?;
    if document.as_str().len() > DOCUMENT_BYTES_MAX {
        return Err(too_large(name));
    }
    Ok(document)
}

fn too_large(name: impl Display) -> Failure {
    Failure::usage(format!("{name}: the text is larger than 1 MiB, which is the limit of a document"))
        .detail("as in JSON, each line break, tab, quote and backslash counts as two bytes")
        .advise("split the file")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_cannot_be_kept_exactly_is_refused_with_its_cause() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let lines = b"a\n".repeat(400_000);
        let letters = "é".repeat(DOCUMENT_BYTES_MAX);
        for (bytes, cause) in [
            (&b"a\nK\xf6ln\n"[..], "line 2"),
            (b"\xff\xfea\0\n\0", "not UTF-8"),
            (b"\xff\xfe\0\0a\0\0\0", "not UTF-8"),
            (b"a\0\n\0", "a zero byte"),
            (b"<<<<<<< ours\na\n=======\nb\n>>>>>>> theirs\n", "merge conflict"),
            (&lines, "larger than 1 MiB"),
            (letters.as_bytes(), "larger than 1 MiB"),
        ] {
            std::fs::write(file.path(), bytes).expect("it is writable");
            let refused = document(file.path()).expect_err(cause);
            assert!(refused.message().starts_with(&*file.path().to_string_lossy()), "{}", refused.message());
            assert!(refused.message().contains(cause), "{}", refused.message());
        }
    }
}
