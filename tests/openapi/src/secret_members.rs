//! The members that secret values give to bodies whose Rust types are released, and so cannot gain fields.

use domain::limits::SECRETS_PER_CONFIG_MAX;
use yaml_serde::{Mapping, Value};

const SEAL: &str =
    "The JSON Pointers of values to seal. A pointer that is secret already stays so without being named.";
const UNSEAL: &str = "The JSON Pointers that stop being secret. Needs `config:secret:read`.";
const SEALED: &str = "With `content`: the JSON Pointers of its secret values, if it has any.";

pub(super) fn add(schemas: &mut Mapping) {
    for (bodies, name, description) in [
        (&["ConfigPut", "TransactionOperationBody", "ConfigLine"][..], "secrets", SEAL),
        (&["ConfigPut", "TransactionOperationBody"], "unseal", UNSEAL),
        (&["ConfigMeta", "WatchMeta", "HistoryItem"], "secrets", SEALED),
    ] {
        for body in bodies {
            let Some(list) = member(schemas, body, name, "array", description) else { continue };
            list["items"]["type"] = "string".into();
            if description != SEALED {
                list["maxItems"] = SECRETS_PER_CONFIG_MAX.into();
            }
        }
    }
    let withheld =
        "`true`: the base was set without `config:secret:read`, and passes on no plaintext of secrets.";
    member(schemas, "EnvironmentBody", "secrets_withheld", "boolean", withheld);
    let left_out =
        "In a promotion: the values that were not copied, because they are secret in either environment.";
    if let Some(list) = member(schemas, "TransactionAnswer", "secrets_left_out", "array", left_out) {
        list["items"]["$ref"] = "#/components/schemas/SecretPlaceBody".into();
    }
}

fn member<'a>(
    schemas: &'a mut Mapping,
    body: &str,
    name: &str,
    kind: &str,
    description: &str,
) -> Option<&'a mut Value> {
    let member = &mut schemas.get_mut(body)?["properties"][name];
    member["type"] = kind.into();
    member["description"] = description.into();
    Some(member)
}
