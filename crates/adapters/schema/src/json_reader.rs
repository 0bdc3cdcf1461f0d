//! Parses JSON text into values. Numbers stay exact, or are refused if they exceed the limits.

use crate::number::{Number, OutOfBounds};
use crate::value::{Json, Member};
use compact_str::CompactString;
use std::collections::BTreeSet;
use std::fmt;

/// Why a text cannot be parsed.
#[derive(Debug)]
pub(crate) enum JsonFault {
    /// The text is not JSON.
    NotJson(String),
    /// The number at this pointer exceeds the limits.
    Number(String, OutOfBounds),
}

impl JsonFault {
    /// The fault of a member or an item, as that of its container.
    fn within(self, token: &str) -> Self {
        match self {
            Self::Number(pointer, error) => {
                Self::Number(crate::uri::join("", token) + pointer.as_str(), error)
            }
            Self::NotJson(_) => self,
        }
    }
}

impl fmt::Display for JsonFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotJson(error) => write!(f, "is not JSON: {error}"),
            Self::Number(_, error) => write!(f, "{error}"),
        }
    }
}

impl Json {
    /// Parses a JSON text.
    pub(crate) fn read(text: &str) -> Result<Self, JsonFault> {
        Self::read_rounding(text, &mut |_| false)
    }

    /// The numbers of a JSON text that exceed the limits, as they are written.
    pub(crate) fn numbers_beyond_limits(text: &str) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        // After a fault, the result has the numbers before it.
        drop(Self::read_rounding(text, &mut |number| {
            found.insert(number.to_owned());
            true
        }));
        found
    }

    /// Parses a JSON text. A number that exceeds the limits is rounded to a double if `may_round` accepts its text.
    pub(crate) fn read_rounding(
        text: &str,
        may_round: &mut dyn FnMut(&str) -> bool,
    ) -> Result<Self, JsonFault> {
        // The parser below needs valid JSON of limited depth. `serde_json` checks the grammar here. The depth was
        // checked when the document was accepted.
        serde_json::from_str::<serde::de::IgnoredAny>(text)
            .map_err(|error| JsonFault::NotJson(error.to_string()))?;
        let mut reader = JsonReader { text, at: 0, may_round };
        reader.value()
    }
}

struct JsonReader<'a> {
    text: &'a str,
    at: usize,
    may_round: &'a mut dyn FnMut(&str) -> bool,
}

impl JsonReader<'_> {
    fn value(&mut self) -> Result<Json, JsonFault> {
        match self.peek() {
            b'{' => self.object(),
            b'[' => self.array(),
            b'"' => self.string().map(Json::String),
            _ => self.literal(),
        }
    }

    fn object(&mut self) -> Result<Json, JsonFault> {
        let mut members: Vec<Member> = Vec::new();
        self.at += 1;
        while self.peek() != b'}' {
            self.skip(b',');
            let name = self.string()?;
            self.skip(b':');
            let value = self.value().map_err(|fault| fault.within(&name))?;
            members.push((name, value));
        }
        self.at += 1;
        // For duplicate names, the last member wins, as in `serde_json`.
        members.reverse();
        members.sort_by(|(a, _), (b, _)| a.cmp(b));
        members.dedup_by(|(a, _), (b, _)| a == b);
        Ok(Json::Object(members))
    }

    fn array(&mut self) -> Result<Json, JsonFault> {
        let mut items = Vec::new();
        self.at += 1;
        while self.peek() != b']' {
            self.skip(b',');
            let item = self.value().map_err(|fault| fault.within(&items.len().to_string()))?;
            items.push(item);
        }
        self.at += 1;
        Ok(Json::Array(items))
    }

    fn string(&mut self) -> Result<CompactString, JsonFault> {
        self.peek();
        let from = self.at;
        let bytes = self.text.as_bytes();
        let mut at = from + 1;
        while let Some(byte) = bytes.get(at).filter(|byte| **byte != b'"') {
            at += if *byte == b'\\' { 2 } else { 1 };
        }
        self.at = at + 1;
        let written = self.text.get(from..self.at).unwrap_or_default();
        if written.contains('\\') {
            return serde_json::from_str::<String>(written)
                .map(CompactString::from)
                .map_err(|error| JsonFault::NotJson(error.to_string()));
        }
        Ok(written.trim_matches('"').into())
    }

    fn literal(&mut self) -> Result<Json, JsonFault> {
        let rest = self.text.get(self.at..).unwrap_or_default();
        let ends = |byte: u8| matches!(byte, b',' | b']' | b'}') || byte.is_ascii_whitespace();
        let length = rest.bytes().position(ends).unwrap_or(rest.len());
        let written = &rest[..length];
        self.at += length;
        match written {
            "null" => Ok(Json::Null),
            "true" => Ok(Json::Bool(true)),
            "false" => Ok(Json::Bool(false)),
            number => {
                self.number(number).map(Json::Number).map_err(|error| JsonFault::Number(String::new(), error))
            }
        }
    }

    fn number(&mut self, written: &str) -> Result<Number, OutOfBounds> {
        Number::read(written).or_else(|error| {
            if (self.may_round)(written) { Number::read_rounded(written) } else { Err(error) }
        })
    }

    /// The next non-blank byte; 0 at the end, which valid JSON never reaches.
    fn peek(&mut self) -> u8 {
        let bytes = self.text.as_bytes();
        while bytes.get(self.at).is_some_and(u8::is_ascii_whitespace) {
            self.at += 1;
        }
        bytes.get(self.at).copied().unwrap_or_default()
    }

    fn skip(&mut self, byte: u8) {
        if self.peek() == byte {
            self.at += 1;
        }
    }
}
