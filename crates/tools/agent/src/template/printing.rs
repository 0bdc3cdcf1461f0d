//! The places where a template turns values into text: the output, and the filters that take text. Each gets its values
//! with the spelling of the documents.

use super::values::{NumberTexts, large_number};
use minijinja::value::{Rest, ValueKind, ValueOrKwargs};
use minijinja::{AutoEscape, Environment, Error, State, Value, escape_formatter, filters};
use std::sync::Arc;
use uuid::Uuid;

/// Replaces the formatter and the filters that convert values to text.
pub fn install(environment: &mut Environment<'static>, numbers: NumberTexts) {
    let numbers = Arc::new(numbers);
    let original = Arc::new(environment.clone());
    // The engine does not export all its filters as functions.
    let builtin = |name: &'static str| {
        let original = original.clone();
        Value::from_function(move |args: Rest<ValueOrKwargs>| {
            original.empty_state().apply_filter(name, &args.into_values())
        })
    };

    // With the number of leading arguments that are text.
    for (name, filter, texts) in [
        ("string", Value::from_function(filters::string), 1),
        ("join", Value::from_function(filters::join), 1),
        ("safe", Value::from_function(filters::safe), 1),
        ("escape", Value::from_function(filters::escape), 1),
        ("e", Value::from_function(filters::escape), 1),
        ("upper", builtin("upper"), 1),
        ("lower", builtin("lower"), 1),
        ("title", builtin("title"), 1),
        ("capitalize", builtin("capitalize"), 1),
        ("trim", builtin("trim"), 1),
        ("indent", builtin("indent"), 1),
        ("pprint", builtin("pprint"), 1),
        ("replace", builtin("replace"), 3),
    ] {
        let numbers = numbers.clone();
        environment.add_filter(name, move |state: &mut State<'_, '_>, args: Rest<ValueOrKwargs>| {
            let mut args = args.into_values();
            if name == "join" {
                require_attribute(state, &numbers, &args)?;
            }
            for argument in args.iter_mut().take(texts) {
                *argument = numbers.spelled(state, argument, "")?;
            }
            filter.call(state, &args)
        });
    }

    // A number that no type of the engine can represent is passed to these filters as its text.
    for (name, filter) in [("int", builtin("int")), ("float", builtin("float"))] {
        environment.add_filter(
            name,
            move |state: &mut State<'_, '_>, value: &Value, rest: Rest<ValueOrKwargs>| {
                let value = large_number(value).map_or_else(|| value.clone(), Value::from);
                filter.call(state, &[vec![value], rest.into_values()].concat())
            },
        );
    }

    let texts = numbers.clone();
    let filter = builtin("tojson");
    environment.add_filter(
        "tojson",
        move |state: &mut State<'_, '_>, value: &Value, rest: Rest<ValueOrKwargs>| {
            // The engine writes spelled values as strings. A mark that no document has shows which quotes to remove.
            let mark = Uuid::now_v7().to_string();
            let args = [vec![texts.spelled(state, value, &mark)?], rest.into_values()].concat();
            let json = filter.call(state, &args)?.to_string();
            let json = json.replace(&format!("\"{mark}"), "").replace(&format!("{mark}\""), "");
            Ok::<_, Error>(Value::from_safe_string(json))
        },
    );

    let texts = numbers.clone();
    environment.add_filter(
        "format",
        move |state: &mut State<'_, '_>, pattern: &Value, rest: Rest<ValueOrKwargs>| {
            format(state, &texts, pattern, rest.into_values())
        },
    );

    environment.set_formatter(move |out, state, value| {
        if matches!(state.auto_escape(), AutoEscape::Json) {
            return escape_formatter(out, state, value);
        }
        let spelled = numbers.spelled(state, value, "")?;
        escape_formatter(out, state, &spelled)
    });
}

/// Fails if an item lacks the `attribute` that these arguments of `join` name. The engine would join an empty text.
fn require_attribute(state: &State<'_, '_>, numbers: &NumberTexts, args: &[Value]) -> Result<(), Error> {
    let named =
        args.last().filter(|last| last.is_kwargs()).and_then(|named| named.get_attr("attribute").ok());
    let attribute = named.filter(|named| !named.is_undefined()).or_else(|| args.get(2).cloned());
    let (Some(items), Some(path)) = (args.first(), attribute.as_ref().and_then(Value::as_str)) else {
        return Ok(());
    };
    for item in items.try_iter()? {
        let step = |value: Value, part: &str| match part.parse() {
            Ok(index) => value.get_item_by_index(index),
            Err(_) => value.get_attr(part),
        };
        numbers.spelled(state, &path.split('.').try_fold(item, step)?, "")?;
    }
    Ok(())
}

/// The filter `format`. Only the arguments of `%s` are spelled, because the other conversions need numbers.
fn format(
    state: &mut State<'_, '_>,
    numbers: &NumberTexts,
    pattern: &Value,
    mut args: Vec<Value>,
) -> Result<Value, Error> {
    let fields = fields(pattern.as_str().unwrap_or_default());
    let is_named = fields.iter().any(|(name, _)| name.is_some());
    for (argument, (_, is_text)) in args.iter_mut().zip(&fields) {
        if is_named && argument.kind() == ValueKind::Map {
            let member = |key: Value| {
                let is_number = fields.contains(&(key.as_str(), false));
                let value = argument.get_item(&key)?;
                Ok((key, if is_number { value } else { numbers.spelled(state, &value, "")? }))
            };
            let members: Vec<_> = argument.try_iter()?.map(member).collect::<Result<_, Error>>()?;
            *argument = Value::from_pairs(members);
        } else if *is_text {
            *argument = numbers.spelled(state, argument, "")?;
        }
    }
    args.insert(0, pattern.clone());
    Value::from_function(filters::format).call(state, &args)
}

/// The fields of a pattern such as `%5d` or `%(name)s`: the name, and whether the conversion is `s`.
fn fields(mut pattern: &str) -> Vec<(Option<&str>, bool)> {
    let mut fields = Vec::new();
    while let Some((_, rest)) = pattern.split_once('%') {
        if let Some(rest) = rest.strip_prefix('%') {
            pattern = rest;
            continue;
        }
        let named = rest.strip_prefix('(').and_then(|rest| rest.split_once(')'));
        let (name, rest) = named.map_or((None, rest), |(name, rest)| (Some(name), rest));
        pattern = rest.trim_start_matches(|c: char| !c.is_ascii_alphabetic());
        fields.push((name, pattern.starts_with('s')));
    }
    fields
}
