//! Finds the values of a document that its schema marks with `"x-secret": true`.
//!
//! A mark counts in every branch, whether or not the branch holds: the document may be one layer of several, and what is
//! secret must not depend on other values.

use crate::evaluate::CHECK_STEPS_MAX;
use crate::program::{KeywordCheck, Program, SubSchemaContent};
use crate::uri;
use domain::limits::SECRETS_PER_CONFIG_MAX;
use exact_json::JsonNode;
use std::collections::BTreeSet;

/// The pointers; `None` if the search exceeds the steps of a check.
pub(crate) fn pointers(program: &Program, document: &JsonNode<'_>) -> Option<Vec<String>> {
    let mut search = SecretSearch { program, steps: 0, found: Vec::new() };
    search.value(vec![0], document, "")?;
    Some(search.found)
}

struct SecretSearch<'a> {
    program: &'a Program,
    steps: u64,
    found: Vec<String>,
}

impl<'a> SecretSearch<'a> {
    fn spend(&mut self, steps: usize) -> Option<()> {
        self.steps = self.steps.saturating_add(steps as u64);
        (self.steps <= CHECK_STEPS_MAX).then_some(())
    }

    fn value(&mut self, schemas: Vec<usize>, value: &JsonNode<'_>, pointer: &str) -> Option<()> {
        // The search ends only above the limit, so that the caller can tell that there are too many.
        if schemas.is_empty() || value.is_null() || self.found.len() > SECRETS_PER_CONFIG_MAX {
            return Some(());
        }

        let (checks, is_marked) = self.checks(schemas)?;
        match value {
            _ if is_marked => self.found.push(pointer.to_owned()),
            JsonNode::Object(members) => {
                for member in members {
                    let name = &member.name();
                    self.spend(1 + checks.len() + pointer.len() / 64)?;
                    let schemas = self.of_member(&checks, name)?;
                    self.value(schemas, &member.value, &uri::join(pointer, name))?;
                }
            }
            JsonNode::Array(items) => {
                let before = self.found.len();
                for (at, item) in items.iter().enumerate() {
                    self.spend(1 + checks.len())?;
                    self.value(checks.iter().filter_map(|check| of_element(check, at)).collect(), item, "")?;
                    // A part of an array cannot be a secret, so a mark inside it counts for the whole array.
                    if self.found.len() > before {
                        self.found.splice(before.., [pointer.to_owned()]);
                        break;
                    }
                }
            }
            JsonNode::Scalar(_) => {}
        }
        Some(())
    }

    /// The checks of these schemas and of all that they apply to the same value, and whether one of them has the mark.
    fn checks(&mut self, mut open: Vec<usize>) -> Option<(Vec<&'a KeywordCheck>, bool)> {
        let mut checks = Vec::new();
        let mut seen = BTreeSet::new();
        while let Some(at) = open.pop() {
            self.spend(1)?;
            let schema = &self.program.nodes[at];
            let (true, SubSchemaContent::Rules(rules)) = (seen.insert(at), &schema.content) else { continue };
            open.extend(&schema.in_place);
            for rule in rules {
                if let KeywordCheck::Dynamic { name, otherwise } = &rule.check {
                    self.spend(self.program.resources.len())?;
                    open.extend(
                        self.program
                            .resources
                            .iter()
                            .filter_map(|resource| resource.anchored(name))
                            .chain([*otherwise]),
                    );
                }
                checks.push(&rule.check);
            }
        }
        Some((checks, !seen.is_disjoint(&self.program.secrets)))
    }

    fn of_member(&mut self, checks: &[&KeywordCheck], name: &str) -> Option<Vec<usize>> {
        let mut schemas = Vec::new();
        let mut unevaluated = Vec::new();
        for check in checks {
            if let KeywordCheck::UnevaluatedMembers(schema) = check {
                unevaluated.push(*schema);
            }
            let KeywordCheck::Members(rules) = check else { continue };
            let before = schemas.len();
            schemas.extend(rules.named.get(name));
            for (pattern, schema) in &rules.matching {
                let mut charge = |steps| self.spend(usize::try_from(steps).unwrap_or(usize::MAX)).is_some();
                schemas.extend(pattern.is_match(name, &mut charge)?.then_some(schema));
            }
            schemas.extend(rules.others.filter(|_| schemas.len() == before));
        }
        Some(if schemas.is_empty() { unevaluated } else { schemas })
    }
}

fn of_element(check: &KeywordCheck, at: usize) -> Option<usize> {
    match check {
        KeywordCheck::Elements { first, rest } => first.get(at).copied().or(*rest),
        KeywordCheck::Contains { schema, .. } | KeywordCheck::UnevaluatedElements(schema) => Some(*schema),
        _ => None,
    }
}
