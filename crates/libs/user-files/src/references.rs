//! References such as `${NAME}` in `.env` files. The variables of the process are never read, so a file gives the same
//! document on every machine.

use crate::error::ReadError;
use std::collections::BTreeMap;
use std::str::FromStr;

/// How many bytes the references of a text may add: the size limit of a document.
const EXPANSION_BYTES_MAX: usize = 1024 * 1024;

/// What happens to a reference.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum EnvReferences {
    /// It is an error, because only some readers of the file would replace it.
    #[default]
    Refuse,
    /// It becomes the value of an earlier line.
    Expand,
    /// It stays text.
    Keep,
}

impl FromStr for EnvReferences {
    type Err = &'static str;

    fn from_str(word: &str) -> Result<Self, Self::Err> {
        match word {
            "expand" => Ok(Self::Expand),
            "keep" => Ok(Self::Keep),
            _ => Err("expected expand or keep"),
        }
    }
}

/// The variables that a file has set so far.
pub(crate) struct EnvScope {
    references: EnvReferences,
    values: BTreeMap<String, String>,
    expanded_bytes: usize,
    /// The variables that the value that is being read has used.
    used: Vec<String>,
}

impl EnvScope {
    pub(crate) fn new(references: EnvReferences) -> Self {
        Self { references, values: BTreeMap::new(), expanded_bytes: 0, used: Vec::new() }
    }

    /// Ends a value. Returns the variables that were copied into it.
    pub(crate) fn set(&mut self, name: &str, value: &str) -> Vec<String> {
        self.values.insert(name.to_owned(), value.to_owned());
        std::mem::take(&mut self.used)
    }

    /// Appends to `value` what a `$` before the text `after` stands for. Returns the text that is left.
    pub(crate) fn dollar<'a>(&mut self, after: &'a str, value: &mut String) -> Result<&'a str, ReadError> {
        let is_reference =
            after.starts_with(|c: char| c.is_ascii_alphabetic() || matches!(c, '_' | '{' | '('));
        match self.references {
            EnvReferences::Expand if is_reference => self.expand(after, value),
            EnvReferences::Refuse if is_reference => Err(ReadError::new(
                "variables are not expanded: write the value, or put single quotes around it to keep the `$`; \
                 `set` and `import` take --variables expand or --variables keep",
            )),
            _ => {
                value.push('$');
                Ok(after)
            }
        }
    }

    fn expand<'a>(&mut self, after: &'a str, value: &mut String) -> Result<&'a str, ReadError> {
        let unknown_form =
            || ReadError::new("only ${NAME} and ${NAME:-default} are expanded; single quotes keep a `$`");
        let (inner, rest) =
            after.strip_prefix('{').and_then(|open| open.split_once('}')).ok_or_else(unknown_form)?;
        let (name, default) =
            inner.split_once(":-").map_or((inner, None), |(name, default)| (name, Some(default)));
        // Readers disagree on `\${NAME}`, and on quotes and references in a default.
        if inner.contains(['$', '"', '\'', '\\', '\n']) || name.contains(':') || value.ends_with('\\') {
            return Err(unknown_form());
        }
        let known = self.values.get(name).filter(|known| default.is_none() || !known.is_empty());
        let unset =
            || ReadError::new(format!("no earlier line sets {name}; set it there, or use --variables keep"));
        let found = known.map(String::as_str).or(default).ok_or_else(unset)?;
        self.expanded_bytes += found.len();
        if self.expanded_bytes > EXPANSION_BYTES_MAX {
            return Err(ReadError::new("with this variable, the document is larger than the limit of 1 MiB"));
        }
        self.used.extend(known.filter(|known| !known.is_empty()).map(|_| name.to_owned()));
        value.push_str(found);
        Ok(rest)
    }
}
