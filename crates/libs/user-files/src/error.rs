//! Why a file cannot be read: the file, the place and the cause.

use std::fmt;

/// A refused file or text. It is shown as `FILE: line L, column C: cause`; parts that are unknown are left out.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ReadError {
    file: Option<String>,
    /// The syntax that the text breaks.
    syntax: Option<&'static str>,
    line: Option<usize>,
    column: Option<usize>,
    cause: String,
    /// The part of the cause that may be a value of the file.
    quoted: Option<String>,
}

impl ReadError {
    /// An error without a place.
    pub fn new(cause: impl Into<String>) -> Self {
        Self { file: None, syntax: None, line: None, column: None, cause: cause.into(), quoted: None }
    }

    /// A violation of the grammar of a syntax.
    pub fn malformed(syntax: &'static str, cause: impl Into<String>) -> Self {
        Self { syntax: Some(syntax), ..Self::new(cause) }
    }

    /// Whether the text breaks the grammar, and so may be meant in another syntax.
    pub fn is_malformed(&self) -> bool {
        self.syntax.is_some()
    }

    /// Replaces the cause, which may quote the text.
    #[must_use]
    pub fn with_cause(self, cause: impl Into<String>) -> Self {
        Self { cause: cause.into(), ..self }
    }

    /// Marks the part of the cause that may be a value of the file.
    #[must_use]
    pub fn quoting(self, value: impl fmt::Display) -> Self {
        Self { quoted: Some(value.to_string()), ..self }
    }

    /// The cause, without values of the file.
    pub fn public_cause(&self) -> String {
        self.quoted.as_ref().map_or_else(|| self.cause.clone(), |value| self.cause.replacen(value, "this", 1))
    }

    /// The line, from 1.
    pub fn line(&self) -> Option<usize> {
        self.line
    }

    /// Names the file.
    #[must_use]
    pub fn in_file(self, name: impl fmt::Display) -> Self {
        Self { file: Some(name.to_string()), ..self }
    }

    /// Sets the line, which counts from 1, unless the error has a place.
    #[must_use]
    pub fn on_line(self, line: usize) -> Self {
        Self { line: self.line.or(Some(line)), ..self }
    }

    /// Sets the line and the column, which count from 1, unless the error has a place.
    #[must_use]
    pub fn at(self, line: usize, column: usize) -> Self {
        if self.line.is_some() { self } else { Self { line: Some(line), column: Some(column), ..self } }
    }

    /// Sets the place to that of a byte of the text.
    #[must_use]
    pub(crate) fn at_byte(self, text: &str, offset: usize) -> Self {
        let before =
            text[..text.floor_char_boundary(offset)].trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let column = before.rsplit(['\n', '\r']).next().unwrap_or_default().chars().count() + 1;
        self.at(before.matches(['\n', '\r']).count() + 1, column)
    }
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(file) = &self.file {
            write!(f, "{file}: ")?;
        }
        if let Some(syntax) = self.syntax {
            write!(f, "not {syntax}: ")?;
        }
        match (self.line, self.column) {
            (Some(line), Some(column)) => write!(f, "line {line}, column {column}: ")?,
            (Some(line), None) => write!(f, "line {line}: ")?,
            (None, _) => {}
        }
        f.write_str(&self.cause)
    }
}

impl std::error::Error for ReadError {}
