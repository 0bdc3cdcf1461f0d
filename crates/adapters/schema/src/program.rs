//! The compiled form of a schema: each sub-schema once, with resolved references and parsed keywords.

use crate::closure::ClosureSchema;
use crate::number::Number;
use crate::pattern::CompiledPattern;
use crate::uri;
use crate::value::Json;
use application::ports::Violation;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

/// The part of a value that a sub-schema applies to.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum ValuePart {
    /// The member with this name.
    Member(String),
    AnyMember,
    /// The element at this index.
    Element(usize),
    AnyElement,
}

#[derive(Debug)]
pub(crate) struct SubSchema {
    /// Index of its document.
    pub document: usize,
    /// JSON Pointer in that document.
    pub pointer: String,
    /// Index of its schema resource.
    pub resource: usize,
    pub content: SubSchemaContent,
    /// The sub-schemas that this schema applies to the same value. A sub-schema that is applied twice is listed twice.
    pub in_place: Vec<usize>,
    /// The sub-schemas that this schema applies to members and elements.
    pub inner: Vec<(ValuePart, usize)>,
}

#[derive(Debug)]
pub(crate) enum SubSchemaContent {
    /// `true` or `false`.
    Always(bool),
    /// All of these must hold.
    Rules(Vec<KeywordRule>),
}

/// One keyword, or several that are checked together.
#[derive(Debug)]
pub(crate) struct KeywordRule {
    pub keyword: &'static str,
    pub check: KeywordCheck,
}

/// The kind of a numeric bound.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Bound {
    Minimum,
    Maximum,
    ExclusiveMinimum,
    ExclusiveMaximum,
}

/// The unit of a length keyword.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Count {
    Characters,
    Elements,
    MemberRules,
}

#[derive(Debug)]
pub(crate) enum KeywordCheck {
    Type(Vec<TypeName>),
    Const(Json),
    Enum {
        all: Vec<Json>,
        texts: BTreeSet<Box<str>>,
    },
    Bound(Bound, Number),
    MultipleOf(Number),
    /// A minimum or maximum length.
    Count {
        of: Count,
        least: bool,
        limit: u64,
    },
    Pattern(Arc<CompiledPattern>, Box<str>),
    Format(FormatCheck),
    Unique,
    Required(Vec<Box<str>>),
    /// If a member with this name exists, the listed members are required.
    RequiredWith(Vec<(Box<str>, Vec<Box<str>>)>),
    Reference(usize),
    /// A dynamic reference: its target depends on the dynamic scope.
    Dynamic {
        name: Anchor,
        otherwise: usize,
    },
    AllOf(Vec<usize>),
    AnyOf(Vec<usize>),
    OneOf(Vec<usize>),
    Not(usize),
    If {
        condition: usize,
        then: Option<usize>,
        otherwise: Option<usize>,
    },
    /// If a member with this name exists, this schema applies.
    SchemaWith(Vec<(Box<str>, usize)>),
    Members(MemberRules),
    Names(usize),
    Elements {
        first: Vec<usize>,
        rest: Option<usize>,
    },
    /// `counts`: whether matching elements count as evaluated.
    Contains {
        schema: usize,
        least: u64,
        most: Option<u64>,
        counts: bool,
    },
    UnevaluatedMembers(usize),
    UnevaluatedElements(usize),
}

/// `properties`, `patternProperties` and `additionalProperties`.
#[derive(Debug, Default)]
pub(crate) struct MemberRules {
    /// `properties`.
    pub named: BTreeMap<Box<str>, usize>,
    pub matching: Vec<(Arc<CompiledPattern>, usize)>,
    pub others: Option<usize>,
}

/// The value of the keyword `type`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum TypeName {
    Null,
    Boolean,
    Number,
    Integer,
    /// An integer of draft 4: written with neither a fraction nor an exponent.
    PlainInteger,
    String,
    Array,
    Object,
}

/// The anchor of a dynamic reference.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Anchor {
    /// `$recursiveAnchor`.
    Recursive,
    /// `$dynamicAnchor`.
    Named(String),
}

/// A format check.
pub(crate) struct FormatCheck {
    pub name: Box<str>,
    /// `None` for regular expressions, which this crate checks itself.
    pub library: Option<Arc<jsonschema::Validator>>,
}

impl fmt::Debug for FormatCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Format").field(&self.name).finish()
    }
}

/// A schema resource: a part of a document with its own URI.
#[derive(Debug, Default)]
pub(crate) struct SchemaResource {
    /// The sub-schemas with dynamic anchors.
    pub dynamic: BTreeMap<String, usize>,
    /// The root of the resource, if it has a `$recursiveAnchor`.
    pub recursive: Option<usize>,
}

impl SchemaResource {
    pub(crate) fn anchored(&self, name: &Anchor) -> Option<usize> {
        match name {
            Anchor::Recursive => self.recursive,
            Anchor::Named(name) => self.dynamic.get(name).copied(),
        }
    }
}

/// A source document of a program.
#[derive(Clone, Debug)]
pub(crate) struct SourceDocument {
    /// The document, used to report violations; `None` for a meta-schema.
    pub schema: Option<ClosureSchema>,
}

/// Every sub-schema; the first is the root.
#[derive(Debug, Default)]
pub(crate) struct Program {
    pub origins: Vec<SourceDocument>,
    pub nodes: Vec<SubSchema>,
    pub resources: Vec<SchemaResource>,
    /// The sub-schemas with `"x-secret": true`.
    pub secrets: BTreeSet<usize>,
    /// The memory of the regular expressions, in bytes.
    pub pattern_bytes: usize,
}

impl Program {
    /// A violation at a sub-schema.
    pub(crate) fn fault(&self, node: usize, keyword: &str, message: impl fmt::Display) -> Violation {
        let SubSchema { document, pointer, .. } = &self.nodes[node];
        let place = if keyword.is_empty() { pointer.clone() } else { uri::join(pointer, keyword) };
        match &self.origins[*document].schema {
            Some(document) => document.fault(&place, keyword, message),
            None => crate::violation::in_schema("", keyword, message),
        }
    }

    /// Whether the sub-schema is part of a meta-schema.
    pub(crate) fn is_bundled(&self, node: usize) -> bool {
        self.origins[self.nodes[node].document].schema.is_none()
    }
}
