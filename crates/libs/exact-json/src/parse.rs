//! Parses compact text into a tree. The text was validated by `compact`, so this only finds where values begin and end.

use crate::{JsonMember, JsonNode};
use std::borrow::Cow;

/// Maximum nesting of arrays and objects that [`parse`] reads; the parser is recursive.
pub const NESTING_MAX: usize = 128;

/// Parses a text that [`compact()`](crate::compact()) returned; `None` if it is malformed or nested deeper than
/// [`NESTING_MAX`].
pub fn parse(text: &str) -> Option<JsonNode<'_>> {
    let mut scan = Scan { text, at: 0 };
    let node = scan.value(0)?;
    (scan.at == text.len()).then_some(node)
}

struct Scan<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Scan<'a> {
    fn value(&mut self, depth: usize) -> Option<JsonNode<'a>> {
        match self.peek()? {
            b'{' => self.object(depth + 1),
            b'[' => self.array(depth + 1),
            b'"' => self.string().map(JsonNode::Scalar),
            _ => self.literal().map(JsonNode::Scalar),
        }
    }

    fn object(&mut self, depth: usize) -> Option<JsonNode<'a>> {
        let mut members = Vec::new();
        self.list(depth, b'}', |scan| {
            let written = Cow::Borrowed(scan.string()?);
            scan.take(b':')?;
            members.push(JsonMember { written, value: scan.value(depth)? });
            Some(())
        })?;
        Some(JsonNode::Object(members))
    }

    fn array(&mut self, depth: usize) -> Option<JsonNode<'a>> {
        let mut items = Vec::new();
        self.list(depth, b']', |scan| {
            items.push(scan.value(depth)?);
            Some(())
        })?;
        Some(JsonNode::Array(items))
    }

    /// Parses the items between brackets, separated by commas.
    fn list(
        &mut self,
        depth: usize,
        end: u8,
        mut read_item: impl FnMut(&mut Self) -> Option<()>,
    ) -> Option<()> {
        if depth > NESTING_MAX {
            return None;
        }
        self.at += 1;
        if self.take(end).is_some() {
            return Some(());
        }
        loop {
            read_item(self)?;
            if self.take(b',').is_none() {
                return self.take(end);
            }
        }
    }

    fn string(&mut self) -> Option<&'a str> {
        let from = self.at;
        self.take(b'"')?;
        loop {
            match self.peek()? {
                b'"' => break,
                b'\\' => self.at += 2,
                _ => self.at += 1,
            }
        }
        self.at += 1;
        self.text.get(from..self.at)
    }

    fn literal(&mut self) -> Option<&'a str> {
        let rest = self.text.as_bytes().get(self.at..)?;
        let length = rest
            .iter()
            .position(|byte| matches!(byte, b',' | b']' | b'}' | b':' | b'"' | b'{' | b'['))
            .unwrap_or(rest.len());
        let from = self.at;
        self.at += length;
        self.text.get(from..self.at).filter(|text| !text.is_empty())
    }

    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    fn take(&mut self, byte: u8) -> Option<()> {
        (self.peek()? == byte).then(|| self.at += 1)
    }
}
