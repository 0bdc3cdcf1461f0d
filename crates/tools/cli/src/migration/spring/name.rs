//! Property names as Spring's binder compares them: `db.max-size`, `db.maxSize` and `db[maxsize]` are one name.

use std::fmt::Write as _;
use std::mem;

/// One element of a property name.
#[derive(Clone, Debug)]
pub struct NameElement {
    /// The text without brackets.
    pub text: String,
    pub form: ElementForm,
}

/// How an element is written.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ElementForm {
    /// Between dots.
    Plain,
    /// A key of a map in brackets, or a YAML key that is not a string.
    Key,
    /// A number in brackets, or a position in a YAML sequence.
    Index,
}

impl NameElement {
    pub fn new(text: impl Into<String>, form: ElementForm) -> Self {
        Self { text: text.into(), form }
    }

    /// Whether the Spring endpoint writes the element as it is, if it is a part of a member's name.
    pub fn is_ordinary(&self) -> bool {
        self.form == ElementForm::Plain
            && self.text.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
    }

    /// The text that all spellings of the element have in common. Letter case and punctuation count only in brackets.
    ///
    /// The binder also ignores letters outside ASCII. Here they count, so that two such names do not become one.
    pub fn id(&self) -> String {
        let counts = |c: &char| c.is_ascii_alphanumeric() || !c.is_ascii();
        let id: String = self.text.chars().filter(counts).map(|c| c.to_ascii_lowercase()).collect();
        if self.form == ElementForm::Plain && !id.is_empty() { id } else { self.text.clone() }
    }
}

/// The position in a list that a text stands for.
pub fn index(text: &str) -> Option<usize> {
    text.parse().ok().filter(|index: &usize| index.to_string() == text)
}

/// Splits a name at dots and brackets. A name without elements, or with an open bracket, is a single element.
pub fn elements(name: &str) -> Vec<NameElement> {
    let mut elements = Vec::new();
    let mut text = String::new();
    let mut depth = 0_usize;
    for c in name.chars() {
        match (c, depth) {
            ('.' | '[', 0) => elements.push(NameElement::new(mem::take(&mut text), ElementForm::Plain)),
            (']', 1) => {
                let form = if index(&text).is_some() { ElementForm::Index } else { ElementForm::Key };
                elements.push(NameElement::new(mem::take(&mut text), form));
            }
            _ => text.push(c),
        }
        match c {
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    elements.push(NameElement::new(text, ElementForm::Plain));
    elements.retain(|element| !element.text.is_empty());
    if elements.is_empty() || depth > 0 { vec![NameElement::new(name, ElementForm::Plain)] } else { elements }
}

/// The name as it would be written in a properties file.
pub fn spelling(elements: &[NameElement]) -> String {
    let mut name = String::new();
    for NameElement { text, form } in elements {
        let dot = if name.is_empty() { "" } else { "." };
        // Writing to a `String` does not fail.
        let _ =
            if *form == ElementForm::Plain { write!(name, "{dot}{text}") } else { write!(name, "[{text}]") };
    }
    name
}

/// Whether two names have the same texts, with or without brackets.
pub fn is_same_text(one: &[NameElement], other: &[NameElement]) -> bool {
    one.iter().map(|element| &element.text).eq(other.iter().map(|element| &element.text))
}

/// Whether a name is in the form that the binder looks for first: lower case with hyphens.
pub fn is_canonical(spelling: &str) -> bool {
    spelling.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.[]".contains(c))
}
