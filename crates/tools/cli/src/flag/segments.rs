//! The branches at the start of a flag's rule that give a variant to a segment: `{"if": [COPY, VARIANT, …, REST]}`.

use super::object::{TextObject, quoted};
use super::summary::TARGETING;
use exact_json::{JsonNode, parse};
use flag_rules::{SEGMENT_MARK, copied_segment};
use std::fmt;

/// The leading branches, in the order in which they apply.
#[derive(Debug, Default)]
pub struct SegmentBranches(Vec<SegmentBranch>);

#[derive(Clone, Debug)]
struct SegmentBranch {
    segment: String,
    /// The marked copy, as compact JSON.
    copy: String,
    variant: String,
}

impl SegmentBranch {
    fn of(operands: &[JsonNode<'_>]) -> Option<Self> {
        let [copy, variant] = operands else { return None };
        let JsonNode::Array(marked) = copy.place("/if").ok()? else { return None };
        let variant = serde_json::from_str(&variant.text()).ok()?;
        Some(Self { segment: copied_segment(marked)?, copy: copy.text(), variant })
    }
}

impl SegmentBranches {
    /// Takes the branches out of a flag that is not killed, and leaves the rule for all other users.
    pub fn take(flag: &mut TextObject) -> Self {
        let rule = flag.object(TARGETING);
        let Some(JsonNode::Array(operands)) = rule.get("if").and_then(parse) else { return Self::default() };
        let branches: Vec<_> = operands.chunks(2).map_while(SegmentBranch::of).collect();
        match &operands[2 * branches.len()..] {
            _ if branches.is_empty() => {}
            [] | [JsonNode::Scalar("null")] => flag.remove(TARGETING),
            [rest @ JsonNode::Object(_)] => flag.set(TARGETING, rest.text()),
            [variant] => flag.set(TARGETING, format!(r#"{{"if":[true,{}]}}"#, variant.text())),
            rest => flag.set(TARGETING, format!(r#"{{"if":{}}}"#, JsonNode::Array(rest.to_vec()).text())),
        }
        Self(branches)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Gives a segment a variant. The server fills in the copy of a new one.
    pub fn set(&mut self, segment: &str, variant: &str) {
        if let Some(known) = self.0.iter_mut().find(|branch| branch.segment == segment) {
            variant.clone_into(&mut known.variant);
            return;
        }
        let copy = format!(r#"{{"if":[{},false,false]}}"#, quoted(&format!("{SEGMENT_MARK}{segment}")));
        self.0.push(SegmentBranch { segment: segment.to_owned(), copy, variant: variant.to_owned() });
    }

    /// Moves the branch of a segment before all others. Returns whether it has one.
    pub fn put_first(&mut self, segment: &str) -> bool {
        let Some(at) = self.position(segment) else { return false };
        self.0[..=at].rotate_right(1);
        true
    }

    /// Puts the named segments into this order, in the places that they have among the others.
    pub fn arrange(&mut self, segments: &[&str]) {
        let mut places: Vec<_> = segments.iter().filter_map(|segment| self.position(segment)).collect();
        places.sort_unstable();
        places.dedup();
        let mut named: Vec<_> = places.iter().map(|at| self.0[*at].clone()).collect();
        named.sort_by_key(|branch| segments.iter().position(|segment| *segment == branch.segment));
        for (at, branch) in places.into_iter().zip(named) {
            self.0[at] = branch;
        }
    }

    fn position(&self, segment: &str) -> Option<usize> {
        self.0.iter().position(|branch| branch.segment == segment)
    }

    /// Returns whether the segment had a branch.
    pub fn remove(&mut self, segment: &str) -> bool {
        let before = self.0.len();
        self.0.retain(|branch| branch.segment != segment);
        self.0.len() < before
    }

    /// The rule with these branches before the flag's own rule, as compact JSON.
    pub fn rule(&self, flag: &TextObject) -> Option<String> {
        let rest = flag.get(TARGETING).filter(|rule| *rule != "{}");
        if self.is_empty() {
            return rest.map(str::to_owned);
        }
        let mut operands: Vec<_> =
            self.0.iter().flat_map(|branch| [branch.copy.clone(), quoted(&branch.variant)]).collect();
        let own = flag.object(TARGETING);
        match own.get("if").and_then(parse) {
            Some(JsonNode::Array(more)) if copied_segment(&more).is_none() => {
                let is_constant = matches!(more[..], [JsonNode::Scalar("true"), _]);
                operands.extend(more.iter().skip(usize::from(is_constant)).map(JsonNode::text));
            }
            _ => operands.push(rest.unwrap_or("null").to_owned()),
        }
        Some(format!(r#"{{"if":[{}]}}"#, operands.join(",")))
    }
}

impl fmt::Display for SegmentBranches {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let terms: Vec<_> =
            self.0.iter().map(|branch| format!("{} to segment {}", branch.variant, branch.segment)).collect();
        f.write_str(&terms.join(", "))
    }
}
