//! A node of a YAML document, after its aliases and merge keys are resolved.

use crate::error::ReadError;

/// A value with its place. Lines and columns count from 1. The copy that an alias makes has the place of the original.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct YamlNode {
    pub line: usize,
    pub column: usize,
    pub value: YamlValue,
}

/// The content of a node.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum YamlValue {
    /// A scalar without a type. An omitted value is a plain scalar without text.
    Scalar {
        text: String,
        /// Whether it has no quotes and is no block, so that its text decides on its type.
        is_plain: bool,
        /// The name of a standard tag, such as `str` for `!!str`.
        tag: Option<String>,
    },
    Sequence(Vec<YamlNode>),
    /// Keys and values. The keys are scalars with different texts.
    Mapping(Vec<(YamlNode, YamlNode)>),
}

impl YamlNode {
    /// Whether the value was omitted.
    pub fn is_empty(&self) -> bool {
        matches!(&self.value, YamlValue::Scalar { text, is_plain: true, tag: None } if text.is_empty())
    }

    /// The text of a scalar.
    pub fn text(&self) -> Option<&str> {
        match &self.value {
            YamlValue::Scalar { text, .. } => Some(text),
            YamlValue::Sequence(_) | YamlValue::Mapping(_) => None,
        }
    }

    /// Gives an error the place of this node, unless it has one.
    pub(crate) fn place(&self, error: ReadError) -> ReadError {
        error.at(self.line, self.column)
    }
}
