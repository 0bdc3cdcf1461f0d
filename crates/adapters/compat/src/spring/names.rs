//! Joins the names of nested members to the name of a property.

/// How a name holds the key of a map that has unusual punctuation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum NameStyle {
    /// `routes[/a.b]`. Outside brackets, Spring's binder drops most punctuation from a key, and confuses twins such as
    /// `a-b` and `AB`.
    Brackets,
    /// `routes./a.b`, for clients that know brackets only around an index.
    Dots,
    /// `routes./a%2Eb`, for a name that is split at its dots again.
    Escapes,
}

impl NameStyle {
    pub(super) fn append(self, name: &mut String, member: &str, has_twin: bool) {
        let is_plain = member.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
        let is_key = !name.is_empty() && !member.contains(['[', ']']);
        let dot = if name.is_empty() { "" } else { "." };
        match self {
            Self::Escapes if is_key && !is_plain => {
                name.extend([dot, &member.replace('%', "%25").replace('.', "%2E")]);
            }
            Self::Escapes => name.extend([dot, &member.replace('%', "%25")]),
            Self::Brackets if is_key && (has_twin || !is_plain) => name.extend(["[", member, "]"]),
            Self::Brackets | Self::Dots if member.starts_with('[') => name.push_str(member),
            Self::Brackets | Self::Dots => name.extend([dot, member]),
        }
    }

    /// A part of a name as the name of a member.
    pub(super) fn member(self, part: &str) -> String {
        match self {
            Self::Escapes => part.replace("%2E", ".").replace("%25", "%"),
            Self::Brackets | Self::Dots => part.to_owned(),
        }
    }
}
