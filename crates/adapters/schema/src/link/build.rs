//! Reads the keywords of one sub-schema according to its dialect.

use super::{Linker, Location, hides_siblings};
use crate::format;
use crate::keywords::age;
use crate::number::Number;
use crate::program::{
    Bound, Count, KeywordCheck, KeywordRule, MemberRules, SubSchemaContent, TypeName, ValuePart,
};
use crate::uri;
use crate::value::{Json, Member, member};
use application::ports::Violation;
use domain::Dialect;
use std::collections::BTreeSet;

type Object<'v> = &'v [Member];

/// The sub-schema to build.
#[derive(Clone, Copy)]
struct At<'v, 'p> {
    node: usize,
    place: &'p Location,
    members: Object<'v>,
    dialect: Dialect,
}

impl<'v> At<'v, '_> {
    fn get(&self, keyword: &str) -> Option<&'v Json> {
        member(self.members, keyword)
    }

    /// Whether the sub-schema uses the given dialect or a later one.
    fn since(&self, dialect: Dialect) -> bool {
        age(self.dialect) >= age(dialect)
    }
}

impl Linker<'_> {
    /// Builds the rules of the sub-schema at a location. The sub-schema was already checked against the meta-schema.
    pub(super) fn build(&mut self, place: &Location) -> Result<(), Violation> {
        let Some(located) = self.places.get(place).copied() else { return Ok(()) };
        let Some(node) = located.node else { return Ok(()) };
        if let Json::Bool(truth) = located.json {
            self.program.nodes[node].content = SubSchemaContent::Always(*truth);
            return Ok(());
        }

        let dialect = located.dialect;
        let members = located.json.as_object().unwrap_or_default();
        let at = At { node, place, members, dialect };
        if matches!(crate::value::member(members, "x-secret"), Some(Json::Bool(true))) {
            self.program.secrets.insert(node);
        }

        let mut rules = Vec::new();
        if hides_siblings(dialect) && at.get("$ref").is_some() {
            self.references(at, &mut rules)?;
        } else {
            self.scalars(at, &mut rules)?;
            self.texts(at, &mut rules)?;
            self.counts(at, &mut rules)?;
            required(at, &mut rules);
            self.references(at, &mut rules)?;
            self.combined(at, &mut rules);
            self.members(at, &mut rules)?;
            self.elements(at, &mut rules)?;
            // These keywords come last, because they apply to what the others have not evaluated.
            self.unevaluated(at, &mut rules);
        }
        self.program.nodes[node].content = SubSchemaContent::Rules(rules);
        Ok(())
    }

    /// The node of a sub-schema of the same document, by relative pointer.
    fn below(&mut self, at: At<'_, '_>, end: &str) -> Option<usize> {
        let place = (at.place.0, format!("{}{end}", at.place.1));
        self.places.contains_key(&place).then(|| self.node(&place))
    }

    /// The node of a sub-schema that a keyword applies to the same value.
    fn in_place(&mut self, at: At<'_, '_>, end: &str) -> Option<usize> {
        let node = self.below(at, end)?;
        self.program.nodes[at.node].in_place.push(node);
        Some(node)
    }

    fn inner(&mut self, at: At<'_, '_>, end: &str, slot: ValuePart) -> Option<usize> {
        let node = self.below(at, end)?;
        self.program.nodes[at.node].inner.push((slot, node));
        Some(node)
    }

    fn list(&mut self, at: At<'_, '_>, keyword: &str) -> Vec<usize> {
        let length = at.get(keyword).and_then(Json::as_array).map_or(0, <[Json]>::len);
        (0..length).filter_map(|n| self.in_place(at, &format!("/{keyword}/{n}"))).collect()
    }

    fn scalars(&mut self, at: At<'_, '_>, rules: &mut Vec<KeywordRule>) -> Result<(), Violation> {
        if let Some(types) = at.get("type") {
            let names = types.as_array().map_or_else(|| vec![types], |all| all.iter().collect());
            let kinds = names.iter().filter_map(|name| kind(name.as_str()?, at.dialect)).collect();
            rules.push(KeywordRule { keyword: "type", check: KeywordCheck::Type(kinds) });
        }
        if let Some(only) = at.get("const").filter(|_| at.since(Dialect::Draft6)) {
            rules.push(KeywordRule { keyword: "const", check: KeywordCheck::Const(only.clone()) });
        }
        if let Some(all) = at.get("enum").and_then(Json::as_array) {
            let texts: BTreeSet<Box<str>> = all.iter().filter_map(Json::as_str).map(Into::into).collect();
            let all = all.to_vec();
            rules.push(KeywordRule { keyword: "enum", check: KeywordCheck::Enum { all, texts } });
        }

        // In draft 4, an exclusive keyword is a flag on the limit. In later drafts, it is a limit of its own.
        let flag = |keyword| matches!(at.get(keyword), Some(Json::Bool(true)));
        for (keyword, exclusive, open, closed) in [
            ("minimum", "exclusiveMinimum", Bound::ExclusiveMinimum, Bound::Minimum),
            ("maximum", "exclusiveMaximum", Bound::ExclusiveMaximum, Bound::Maximum),
        ] {
            let old = at.dialect == Dialect::Draft4;
            if let Some(limit) = at.get(keyword).and_then(Json::as_number) {
                let bound = if old && flag(exclusive) { open } else { closed };
                let keyword = if bound == open { exclusive } else { keyword };
                rules.push(KeywordRule { keyword, check: KeywordCheck::Bound(bound, limit.clone()) });
            }
            if let Some(limit) = at.get(exclusive).and_then(Json::as_number).filter(|_| !old) {
                rules.push(KeywordRule {
                    keyword: exclusive,
                    check: KeywordCheck::Bound(open, limit.clone()),
                });
            }
        }

        if let Some(divisor) = at.get("multipleOf").and_then(Json::as_number) {
            if !divisor.is_positive() {
                return Err(self.program.fault(at.node, "multipleOf", "must be greater than 0"));
            }
            rules.push(KeywordRule {
                keyword: "multipleOf",
                check: KeywordCheck::MultipleOf(divisor.clone()),
            });
        }
        Ok(())
    }

    fn texts(&mut self, at: At<'_, '_>, rules: &mut Vec<KeywordRule>) -> Result<(), Violation> {
        if let Some(text) = at.get("pattern").and_then(Json::as_str)
            && let Some(pattern) = self.pattern(at.node, "pattern", text)?
        {
            rules
                .push(KeywordRule { keyword: "pattern", check: KeywordCheck::Pattern(pattern, text.into()) });
        }
        let format = at.get("format").and_then(Json::as_str);
        if let Some(format) = format.and_then(|name| format::of(name, at.dialect)) {
            rules.push(KeywordRule { keyword: "format", check: KeywordCheck::Format(format) });
        }
        rules.extend(format::content(at.members, at.dialect));
        Ok(())
    }

    /// A non-negative integer keyword.
    fn count(&self, at: At<'_, '_>, keyword: &str) -> Result<Option<u64>, Violation> {
        let Some(number) = at.get(keyword).and_then(Json::as_number) else { return Ok(None) };
        let wrong = || self.program.fault(at.node, keyword, "must be a non-negative whole number");
        match number.as_count() {
            // The first release rounded the number. What is no count even then is under a keyword that it ignored.
            None if self.is_lenient(at.place.0) => {
                Ok(Number::read_rounded(&number.to_string()).ok().and_then(|rounded| rounded.as_count()))
            }
            count => count.map(Some).ok_or_else(wrong),
        }
    }

    fn counts(&mut self, at: At<'_, '_>, rules: &mut Vec<KeywordRule>) -> Result<(), Violation> {
        for (keyword, of, least) in [
            ("minLength", Count::Characters, true),
            ("maxLength", Count::Characters, false),
            ("minItems", Count::Elements, true),
            ("maxItems", Count::Elements, false),
            ("minProperties", Count::MemberRules, true),
            ("maxProperties", Count::MemberRules, false),
        ] {
            if let Some(limit) = self.count(at, keyword)? {
                rules.push(KeywordRule { keyword, check: KeywordCheck::Count { of, least, limit } });
            }
        }
        if matches!(at.get("uniqueItems"), Some(Json::Bool(true))) {
            rules.push(KeywordRule { keyword: "uniqueItems", check: KeywordCheck::Unique });
        }
        Ok(())
    }

    fn references(&mut self, at: At<'_, '_>, rules: &mut Vec<KeywordRule>) -> Result<(), Violation> {
        for (keyword, first, last) in [
            ("$ref", Dialect::Draft4, Dialect::Draft202012),
            ("$dynamicRef", Dialect::Draft202012, Dialect::Draft202012),
            ("$recursiveRef", Dialect::Draft201909, Dialect::Draft201909),
        ] {
            let known = (age(first)..=age(last)).contains(&age(at.dialect));
            let Some(value) = at.get(keyword).filter(|_| known) else { continue };
            let Some(text) = value.as_str() else {
                return Err(self.program.fault(at.node, keyword, "must be a string"));
            };
            rules.extend(self.follow(at.node, keyword, text)?.map(|check| KeywordRule { keyword, check }));
        }
        Ok(())
    }

    fn combined(&mut self, at: At<'_, '_>, rules: &mut Vec<KeywordRule>) {
        let all = self.list(at, "allOf");
        if !all.is_empty() {
            rules.push(KeywordRule { keyword: "allOf", check: KeywordCheck::AllOf(all) });
        }
        let any = self.list(at, "anyOf");
        if !any.is_empty() {
            rules.push(KeywordRule { keyword: "anyOf", check: KeywordCheck::AnyOf(any) });
        }
        let one_of = self.list(at, "oneOf");
        if !one_of.is_empty() {
            rules.push(KeywordRule { keyword: "oneOf", check: KeywordCheck::OneOf(one_of) });
        }

        if let Some(not) = self.in_place(at, "/not") {
            rules.push(KeywordRule { keyword: "not", check: KeywordCheck::Not(not) });
        }
        if let Some(condition) = self.in_place(at, "/if") {
            let then = self.in_place(at, "/then");
            let otherwise = self.in_place(at, "/else");
            rules.push(KeywordRule { keyword: "if", check: KeywordCheck::If { condition, then, otherwise } });
        }

        for keyword in ["dependentSchemas", "dependencies"] {
            let names: Vec<&str> = at
                .get(keyword)
                .and_then(Json::as_object)
                .into_iter()
                .flatten()
                .map(|(name, _)| name.as_str())
                .collect();
            let mut schemas = Vec::new();
            for name in names {
                if let Some(node) = self.in_place(at, &uri::join(&format!("/{keyword}"), name)) {
                    schemas.push((name.into(), node));
                }
            }
            if !schemas.is_empty() {
                rules.push(KeywordRule { keyword, check: KeywordCheck::SchemaWith(schemas) });
            }
        }
    }

    fn members(&mut self, at: At<'_, '_>, rules: &mut Vec<KeywordRule>) -> Result<(), Violation> {
        let mut found = MemberRules::default();
        for (name, _) in at.get("properties").and_then(Json::as_object).unwrap_or_default() {
            let slot = ValuePart::Member(name.to_string());
            if let Some(node) = self.inner(at, &uri::join("/properties", name), slot) {
                found.named.insert(name.as_str().into(), node);
            }
        }
        for (text, _) in at.get("patternProperties").and_then(Json::as_object).unwrap_or_default() {
            let node = self.inner(at, &uri::join("/patternProperties", text), ValuePart::AnyMember);
            if let (Some(pattern), Some(node)) = (self.pattern(at.node, "patternProperties", text)?, node) {
                found.matching.push((pattern, node));
            }
        }
        found.others = self.inner(at, "/additionalProperties", ValuePart::AnyMember);
        if !found.named.is_empty() || !found.matching.is_empty() || found.others.is_some() {
            rules.push(KeywordRule { keyword: "additionalProperties", check: KeywordCheck::Members(found) });
        }
        if let Some(names) = self.inner(at, "/propertyNames", ValuePart::AnyMember) {
            rules.push(KeywordRule { keyword: "propertyNames", check: KeywordCheck::Names(names) });
        }
        Ok(())
    }

    fn elements(&mut self, at: At<'_, '_>, rules: &mut Vec<KeywordRule>) -> Result<(), Violation> {
        let newest = at.dialect == Dialect::Draft202012;
        let listed = if newest { "prefixItems" } else { "items" };
        let length = at.get(listed).and_then(Json::as_array).map_or(0, <[Json]>::len);
        let first: Vec<usize> = (0..length)
            .filter_map(|n| self.inner(at, &format!("/{listed}/{n}"), ValuePart::Element(n)))
            .collect();
        let is_list = at.get(listed).is_some_and(|items| items.as_array().is_some());
        let rest = if newest || !is_list { "items" } else { "additionalItems" };
        let node = self.inner(at, &format!("/{rest}"), ValuePart::AnyElement);
        if !first.is_empty() || node.is_some() {
            rules.push(KeywordRule { keyword: rest, check: KeywordCheck::Elements { first, rest: node } });
        }
        if let Some(schema) = self.inner(at, "/contains", ValuePart::AnyElement) {
            let bounded = at.since(Dialect::Draft201909);
            let least = self.count(at, "minContains")?.filter(|_| bounded).unwrap_or(1);
            let most = self.count(at, "maxContains")?.filter(|_| bounded);
            let check = KeywordCheck::Contains { schema, least, most, counts: newest };
            rules.push(KeywordRule { keyword: "contains", check });
        }
        Ok(())
    }

    fn unevaluated(&mut self, at: At<'_, '_>, rules: &mut Vec<KeywordRule>) {
        if let Some(node) = self.inner(at, "/unevaluatedProperties", ValuePart::AnyMember) {
            rules.push(KeywordRule {
                keyword: "unevaluatedProperties",
                check: KeywordCheck::UnevaluatedMembers(node),
            });
        }
        if let Some(node) = self.inner(at, "/unevaluatedItems", ValuePart::AnyElement) {
            rules.push(KeywordRule {
                keyword: "unevaluatedItems",
                check: KeywordCheck::UnevaluatedElements(node),
            });
        }
    }
}

fn required(at: At<'_, '_>, rules: &mut Vec<KeywordRule>) {
    if let Some(names) = at.get("required").and_then(Json::as_array) {
        rules.push(KeywordRule { keyword: "required", check: KeywordCheck::Required(texts(names)) });
    }
    for keyword in ["dependentRequired", "dependencies"] {
        let known = keyword == "dependencies" || at.since(Dialect::Draft201909);
        let Some(all) = at.get(keyword).and_then(Json::as_object).filter(|_| known) else { continue };
        let lists =
            all.iter().filter_map(|(name, value)| Some((name.as_str().into(), texts(value.as_array()?))));
        let lists: Vec<_> = lists.collect();
        if !lists.is_empty() {
            rules.push(KeywordRule { keyword, check: KeywordCheck::RequiredWith(lists) });
        }
    }
}

fn texts(values: &[Json]) -> Vec<Box<str>> {
    values.iter().filter_map(Json::as_str).map(Into::into).collect()
}

fn kind(name: &str, dialect: Dialect) -> Option<TypeName> {
    Some(match name {
        "null" => TypeName::Null,
        "boolean" => TypeName::Boolean,
        "number" => TypeName::Number,
        "integer" if dialect == Dialect::Draft4 => TypeName::PlainInteger,
        "integer" => TypeName::Integer,
        "string" => TypeName::String,
        "array" => TypeName::Array,
        "object" => TypeName::Object,
        _ => return None,
    })
}
