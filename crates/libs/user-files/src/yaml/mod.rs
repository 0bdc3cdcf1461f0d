//! YAML 1.2. [`documents`] gives the nodes with the text of their scalars, so that a caller can apply the types of
//! another version of YAML. Everything else here uses the core schema.

mod ambiguity;
mod core_schema;
mod json;
mod node;
mod settings;
mod spaces;
mod tree;

use crate::conversion::Conversion;
use crate::error::ReadError;
pub(crate) use core_schema::member_name;
pub use node::{YamlNode, YamlValue};
pub use tree::documents;

pub(crate) fn convert(text: &str) -> Result<Conversion, ReadError> {
    json::convert(&only_document(text)?)
}

/// The document of a text. A `---` with nothing after it does not count as another one.
pub(crate) fn only_document(text: &str) -> Result<YamlNode, ReadError> {
    let (empty, full): (Vec<_>, Vec<_>) = documents(text)?.into_iter().partition(YamlNode::is_empty);
    if let Some(second) = full.get(1) {
        let cause = "several YAML documents in one file: save each in its own file, or use `guardian import --from spring`";
        return Err(ReadError::new(cause).on_line(second.line));
    }
    full.into_iter().chain(empty).next().ok_or_else(|| ReadError::new("it has no YAML document"))
}

/// Whether a text is valid YAML only as one string, but begins like `port:8080` or `PORT=8080`, or is what tools
/// leave in place of a file: a web page, a pointer of Git LFS, or the target of a symbolic link.
pub fn is_string_by_accident(text: &str) -> bool {
    let Ok(YamlNode { value: YamlValue::Scalar { text, is_plain: true, tag: None }, .. }) =
        only_document(text)
    else {
        return false;
    };
    let is_link = crate::Syntax::of(std::path::Path::new(&*text)).is_some() && !text.contains("://");
    if is_link || text.starts_with('<') || text.starts_with("version https://git-lfs") {
        return true;
    }
    let rest = text.trim_start_matches(|c: char| c.is_alphanumeric() || matches!(c, '_' | '.' | '-'));
    text.starts_with(char::is_alphabetic)
        && rest.trim_start().starts_with([':', '='])
        && !rest.starts_with("://")
}
