//! Environments with bases: clients that change their layers, and the history of the layers, from which the expected
//! documents follow.
//!
//! `common` and `staging` are abstract. `staging` is above `common`, and `prod` above `staging`. The base of `moving`
//! changes between `common` and `prod`. The documents of `prod` and `moving` must have the member `on`, which may be in
//! any of their layers. Some versions of the schema forbid the member `extra`. Two changes that are valid alone can
//! therefore be invalid together. A cluster that overlooks one of them leaves an invalid document.

mod check;
mod client;
mod history;

pub use check::{check_layer_watcher, check_layers};
pub use client::{LayerClient, LayerRead, LayerResults};
pub use history::{LayerHistory, layer_history};

use crate::plan::Scene;
use crate::prepare::{EVERYTHING, make};
use crate::wire::{Caller, Request};
use serde_json::{Value, json};

/// The environments, each after its base.
const TREE: [&str; 4] = ["common", "staging", "prod", "moving"];
/// The environments that are only bases, whose documents may lack the required member.
const ABSTRACT: [&str; 2] = ["common", "staging"];
/// The bases of `moving`.
const MOVES: [&str; 2] = ["common", "prod"];
/// The initial bases of the environments.
const FIRST_BASES: [(&str, Option<&str>); 4] =
    [("common", None), ("staging", Some("common")), ("prod", Some("staging")), ("moving", Some("common"))];
/// The environments whose layers are bound to the schema. The other environments inherit the binding.
const BOUND: [&str; 2] = ["common", "prod"];
const KEYS: [&str; 2] = ["k0", "k1"];
/// The name of the schema, and also of the JSON member that it requires.
const ON: &str = "on";
/// The member that some versions of the schema forbid.
const EXTRA: &str = "extra";

/// The project of these clients, for the paths of requests.
pub fn layer_scene() -> Scene {
    Scene {
        project: "layers".to_owned(),
        born: 0,
        other_born: 0,
        floor: 0,
        schemas: Vec::new(),
        keys: Vec::new(),
        retention: None,
    }
}

/// A version of the schema.
fn schema(forbids_extra: bool) -> Value {
    let mut schema = json!({ "type": "object", "required": [ON] });
    if forbids_extra {
        schema["properties"] = json!({ "extra": false });
    }
    schema
}

/// Creates the project, its schema and its environments. May be called again after an error; existing objects are
/// accepted.
pub async fn prepare_layers<C: Caller>(caller: &C) -> Result<(), String> {
    let scene = layer_scene();
    let project = Request::new("POST", "/api/v1/projects").json(json!({ "name": scene.project }));
    make(caller, project, "project_exists").await?;
    let retention = json!({ "retention": { "versions": EVERYTHING } });
    let answer = caller.call(Request::new("PATCH", scene.path("")).json(retention)).await;
    let answer = answer.map_err(|lost| format!("PATCH {}: {lost}", scene.path("")))?;
    if answer.status != 200 {
        return Err(format!("the retention cannot be set: {} {}", answer.status, answer.body));
    }
    let schema = json!({ "name": ON, "schema": schema(false) });
    make(caller, Request::new("POST", scene.path("/schemas")).json(schema), "schema_exists").await?;
    for (name, base) in FIRST_BASES {
        let body =
            json!({ "name": name, "base": base, "abstract": ABSTRACT.contains(&name), "unprotected": true });
        let request = Request::new("POST", scene.path("/environments")).json(body);
        make(caller, request, "environment_exists").await?;
    }
    Ok(())
}
