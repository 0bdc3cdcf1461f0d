//! `guardian flag manifest`: the flags in the form from which `OpenFeature`'s generator makes typed accessors.

use super::list::read_bound;
use super::object::{TextObject, quoted};
use super::summary::{DEFAULT, VARIANTS};
use crate::built_in::is_flag;
use crate::complete;
use crate::invocation::Invocation;
use crate::secret::mask::sealed_pointers;
use clap::Args;
use guardian_client::api::Document;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// `guardian flag manifest`.
#[derive(Args, Debug)]
pub struct ManifestArgs {
    /// Key prefix
    #[arg(add = complete::flags())]
    prefix: Option<String>,
}

pub async fn run(invocation: &Invocation, args: ManifestArgs) -> Result {
    let prefix = args.prefix.as_deref().unwrap_or_default();
    let mut flags = TextObject::default();
    for flag in read_bound(&invocation.environment()?, prefix, is_flag).await? {
        let entry = entry(&flag.content).map_err(|failure| failure.during(&flag.meta.key))?;
        flags.set(&flag.meta.key, entry.text());
    }

    let mut manifest = TextObject::default();
    manifest.set("flags", flags.text());
    invocation.out.document(&Document::from_checked(manifest.text().into()))
}

/// The default is what an application gets if the evaluation fails. So it is the variant of a kill, if the flag has one.
fn entry(definition: &Document) -> Result<TextObject> {
    let flag = TextObject::of(definition)?;
    let variants = flag.object(VARIANTS);
    let values = || variants.members().map(|(_, value)| value);
    let default = variants
        .get("off")
        .or_else(|| values().find(|value| *value == "false"))
        .or_else(|| variants.get(&flag.string(DEFAULT)?))
        .or_else(|| values().next());

    let has_secrets = sealed_pointers(definition).iter().any(|pointer| pointer.starts_with("/variants"));
    let Some(default) = default.filter(|_| !has_secrets) else {
        return Err(Failure::new(
            exit::INVALID,
            "the flag has no type, because its variants are missing or secret",
        )
        .advise("choose an environment that is not abstract, or a prefix without this flag"));
    };
    let kind = match default.as_bytes().first() {
        Some(b't' | b'f') => "boolean",
        Some(b'"') => "string",
        Some(b'{') => "object",
        _ if values().all(|value| value.parse::<i64>().is_ok()) => "integer",
        _ => "float",
    };

    let mut entry = TextObject::default();
    entry.set("flagType", quoted(kind));
    entry.set("defaultValue", default);
    if let Some(description) = flag.string("description") {
        entry.set("description", quoted(&description));
    }
    Ok(entry)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_type_fits_all_variants_and_the_default_is_the_safest() {
        for (variants, kind, default) in [
            (r#"{"a":true,"b":false}"#, "boolean", "false"),
            (r#"{"a":"x","off":"y"}"#, "string", r#""y""#),
            (r#"{"b":1,"a":2}"#, "integer", "2"),
            (r#"{"a":1,"b":0.50}"#, "float", "1"),
            (r#"{"b":{"n":1.10}}"#, "object", r#"{"n":1.10}"#),
        ] {
            let flag =
                Document::new(format!(r#"{{"defaultVariant":"a","variants":{variants}}}"#)).expect("JSON");
            let expected = format!(r#"{{"flagType":"{kind}","defaultValue":{default}}}"#);
            assert_eq!(entry(&flag).expect("an entry").text(), expected);
        }
        assert!(entry(&Document::new("{}").expect("JSON")).is_err());
    }
}
