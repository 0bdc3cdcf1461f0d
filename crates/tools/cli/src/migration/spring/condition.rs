//! The conditions of `spring.config.activate.on-profile`, such as `prod & !eu`.

use std::iter::Peekable;

/// Maximum length of an expression. It bounds the recursion.
const EXPRESSION_BYTES_MAX: usize = 1024;
const OPERATORS: [char; 5] = ['(', ')', '&', '|', '!'];

/// A condition on the active profiles.
#[derive(Debug)]
pub enum ProfileCondition {
    Active(String),
    Not(Box<Self>),
    All(Vec<Self>),
    Any(Vec<Self>),
}

impl ProfileCondition {
    /// Parses an expression; `None` if it is malformed. As in Spring, mixing `&` and `|` needs parentheses.
    pub fn parse(text: &str) -> Option<Self> {
        if text.len() > EXPRESSION_BYTES_MAX {
            return None;
        }
        let tokens = text.split_inclusive(OPERATORS).flat_map(|piece| {
            let (name, operator) = piece.split_at(piece.find(OPERATORS).unwrap_or(piece.len()));
            [name.trim(), operator]
        });
        let mut tokens = tokens.filter(|token| !token.is_empty()).peekable();
        expression(&mut tokens).filter(|_| tokens.next().is_none())
    }

    pub fn holds(&self, active: &[String]) -> bool {
        match self {
            Self::Active(profile) => active.contains(profile),
            Self::Not(inner) => !inner.holds(active),
            Self::All(parts) => parts.iter().all(|part| part.holds(active)),
            Self::Any(parts) => parts.iter().any(|part| part.holds(active)),
        }
    }

    /// The profiles that the condition names.
    pub fn profiles(&self) -> Vec<&String> {
        match self {
            Self::Active(profile) => vec![profile],
            Self::Not(inner) => inner.profiles(),
            Self::All(parts) | Self::Any(parts) => parts.iter().flat_map(Self::profiles).collect(),
        }
    }
}

fn expression<'a>(tokens: &mut Peekable<impl Iterator<Item = &'a str>>) -> Option<ProfileCondition> {
    let mut parts = vec![operand(tokens)?];
    let operator = if tokens.peek() == Some(&"&") { "&" } else { "|" };
    while tokens.next_if_eq(&operator).is_some() {
        parts.push(operand(tokens)?);
    }
    Some(if operator == "&" { ProfileCondition::All(parts) } else { ProfileCondition::Any(parts) })
}

fn operand<'a>(tokens: &mut Peekable<impl Iterator<Item = &'a str>>) -> Option<ProfileCondition> {
    match tokens.next()? {
        "!" => Some(ProfileCondition::Not(Box::new(operand(tokens)?))),
        "(" => expression(tokens).filter(|_| tokens.next() == Some(")")),
        ")" | "&" | "|" => None,
        profile => Some(ProfileCondition::Active(profile.to_owned())),
    }
}
