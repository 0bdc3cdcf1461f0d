//! A query parameter or a header of a request.

/// Where a request has a parameter.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Place {
    Query,
    Header,
}

/// The type of the value of a parameter or a header.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ValueType {
    Text,
    /// RFC 3339.
    Time,
    /// `true` or `false`.
    Flag,
    /// A whole number of 64 bits.
    Number,
    /// A whole number of 32 bits.
    SmallNumber,
}

/// A parameter. The server refuses undeclared ones, and names the limits in its refusals. It checks the values itself.
#[derive(Clone, Copy, Debug)]
pub struct Parameter {
    pub name: &'static str,
    pub place: Place,
    pub value_type: ValueType,
    /// The lines of its doc comment.
    pub documentation: &'static [&'static str],
    pub is_required: bool,
    pub may_repeat: bool,
    /// How often it may be repeated.
    pub max_items: Option<usize>,
    /// A regular expression, or the name of one, as in the schemas of bodies.
    pub pattern: Option<&'static str>,
    pub min_length: Option<usize>,
    pub max_length: Option<usize>,
    pub minimum: Option<u64>,
    pub maximum: Option<u64>,
    /// As a URL has it.
    pub default: Option<&'static str>,
    /// As a URL has it.
    pub example: Option<&'static str>,
}

pub const fn text(name: &'static str) -> Parameter {
    Parameter {
        name,
        place: Place::Query,
        value_type: ValueType::Text,
        documentation: &[],
        is_required: false,
        may_repeat: false,
        max_items: None,
        pattern: None,
        min_length: None,
        max_length: None,
        minimum: None,
        maximum: None,
        default: None,
        example: None,
    }
}

pub const fn time(name: &'static str) -> Parameter {
    Parameter { value_type: ValueType::Time, ..text(name) }
}

pub const fn flag(name: &'static str) -> Parameter {
    Parameter { value_type: ValueType::Flag, ..text(name) }
}

pub const fn number(name: &'static str) -> Parameter {
    Parameter { value_type: ValueType::Number, ..text(name) }
}

pub const fn small_number(name: &'static str) -> Parameter {
    Parameter { value_type: ValueType::SmallNumber, ..text(name) }
}

pub const fn header(name: &'static str) -> Parameter {
    Parameter { place: Place::Header, ..text(name) }
}

impl Parameter {
    pub(crate) const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    pub(crate) const fn repeated(self, max_items: Option<usize>) -> Self {
        Self { may_repeat: true, max_items, ..self }
    }

    pub(crate) const fn pattern(self, pattern: &'static str) -> Self {
        Self { pattern: Some(pattern), ..self }
    }

    pub(crate) const fn min_length(self, bytes: usize) -> Self {
        Self { min_length: Some(bytes), ..self }
    }

    pub(crate) const fn max_length(self, bytes: usize) -> Self {
        Self { max_length: Some(bytes), ..self }
    }

    pub(crate) const fn minimum(self, value: u64) -> Self {
        Self { minimum: Some(value), ..self }
    }

    pub(crate) const fn maximum(self, value: u64) -> Self {
        Self { maximum: Some(value), ..self }
    }

    pub(crate) const fn default(self, value: &'static str) -> Self {
        Self { default: Some(value), ..self }
    }

    pub(crate) const fn example(self, value: &'static str) -> Self {
        Self { example: Some(value), ..self }
    }
}

/// Declares groups of parameters. The doc comment of a parameter is its description in the document.
macro_rules! parameters {
    ($(
        $(#[$about:meta])*
        $group:ident {
            $($(#[doc = $line:literal])+ $kind:ident($name:literal) $(.$rule:ident($($value:expr)?))*,)+
        }
    )*) => {
        $(
            $(#[$about])*
            pub const $group: &[crate::operation::parameter::Parameter] = &[$(
                crate::operation::parameter::Parameter {
                    documentation: &[$($line),+],
                    ..$kind($name)$(.$rule($($value)?))*
                }
            ),+];
        )*
    };
}

pub(crate) use parameters;
