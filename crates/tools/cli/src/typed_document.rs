//! Reads a user's document into a body of the API. An error names the field and its line.

use guardian_toolkit::document::Syntax;
use serde::de::DeserializeOwned;
use serde_path_to_error::{Error, Segment};
use std::path::Path;

/// `file` is the file from which `json` was converted, if there is one.
pub fn parse<T: DeserializeOwned>(json: &str, file: Option<&Path>) -> Result<T, String> {
    serde_path_to_error::deserialize(&mut serde_json::Deserializer::from_str(json)).map_err(|error| {
        let pointer: String = error.path().iter().map_while(pointer_step).collect();
        let line = file.and_then(|file| line_of(file, &pointer));
        let place = line.map_or_default(|line| format!("line {line}: "));
        let field = if pointer.is_empty() { pointer } else { format!("{}: ", error.path()) };
        format!("{place}{field}{}", cause(&error))
    })
}

fn pointer_step(segment: &Segment) -> Option<String> {
    match segment {
        Segment::Seq { index } => Some(format!("/{index}")),
        Segment::Map { key: name } | Segment::Enum { variant: name } => {
            Some(format!("/{}", name.replace('~', "~0").replace('/', "~1")))
        }
        Segment::Unknown => None,
    }
}

fn line_of(file: &Path, pointer: &str) -> Option<usize> {
    // A second read of a named pipe would wait for ever.
    if !file.is_file() {
        return None;
    }
    let syntax = Syntax::of(file).unwrap_or(Syntax::Json);
    user_files::lines_along(&user_files::read_source(file, syntax).ok()?, syntax, pointer).pop()
}

/// The cause without Rust's names of types, and without the place in the converted text.
fn cause(error: &Error<serde_json::Error>) -> String {
    let inner = error.inner();
    let text = inner.to_string().replace(&format!(" at line {} column {}", inner.line(), inner.column()), "");
    let Some((found, expected)) = text.rsplit_once(", expected ") else { return text };
    let expected = match expected {
        "u32" | "u64" if error.path().to_string().ends_with("_seconds") => {
            "a whole number of seconds, such as 300 for 5 minutes"
        }
        "u8" if error.path().to_string().ends_with("percent") => "a whole number up to 100",
        "u8" | "u16" | "u32" | "u64" => "a whole number that is not negative",
        "f64" => "a number",
        "a sequence" => "a list",
        _ if expected.starts_with("struct ") => "an object",
        _ => expected,
    };
    format!("{found}, expected {expected}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use guardian_client::api::RolloutPlanBody;

    #[test]
    fn an_error_has_its_field_and_line() {
        let folder = tempfile::tempdir().expect("a folder");
        for (name, text) in [
            ("plan.yaml", "stages:\n  - percent: 5\n    bake_seconds: 5m"),
            ("plan.json", "// slow\n{\"stages\": [\n{\"bake_seconds\": \"5m\"}]}"),
            ("plan.toml", "[[stages]]\n\nbake_seconds = '5m'"),
        ] {
            let path = folder.path().join(name);
            std::fs::write(&path, text).expect("a file");
            let document = guardian_toolkit::document::file(&path).expect("a document");
            assert_eq!(
                parse::<RolloutPlanBody>(document.as_str(), Some(&path)).expect_err("no plan"),
                "line 3: stages[0].bake_seconds: invalid type: string \"5m\", expected a whole number of seconds, \
                 such as 300 for 5 minutes"
            );
        }
    }
}
