//! Generates the `OpenAPI` 3.1 document from the declarations in `guardian_api::operations`. Only tests use this crate:
//! the program embeds the committed `openapi.yaml`.

mod common;
mod compact;
mod declared;
mod frame;
mod parts;
mod path_parameters;
mod patterns;
mod refusals;
mod request_rules;
mod route;
mod schemas;
mod secret_members;
mod yaml;

use guardian_api::body_schemas::Components;
use guardian_api::operation::Method;
use utoipa::openapi::schema::Schema;
use utoipa::openapi::{HttpMethod, OpenApi as Document, RefOr};

/// The text of `openapi.yaml`.
pub fn yaml() -> String {
    let mut document = document();
    compact::compact(&mut document);
    yaml::write(&rewritten(&document)).expect("the document is YAML")
}

/// The document with all headers, parameters and refusals at each operation.
pub fn expanded() -> serde_json::Value {
    serde_json::to_value(rewritten(&document())).expect("the keys of the document are strings")
}

fn document() -> Document {
    let mut document = frame::base();
    let mut components = Components::new();
    for operation in guardian_api::operations::all() {
        let mut entry = declared::entry(operation, &mut components);
        common::complete(&mut entry, operation, &mut components);
        let method = match operation.method {
            Method::GET => HttpMethod::Get,
            Method::PUT => HttpMethod::Put,
            Method::POST => HttpMethod::Post,
            Method::DELETE => HttpMethod::Delete,
            Method::PATCH => HttpMethod::Patch,
        };
        document.paths.add_path_operation(operation.path, vec![method], entry);
    }

    let schemas = &mut document.components.get_or_insert_default().schemas;
    schemas.extend(components);
    // The results include the members of a dry run, which a real change does not send.
    if let Some(RefOr::T(Schema::Object(dry_run))) = schemas.get_mut(common::DRY_RUN) {
        dry_run.required.clear();
    }
    document
}

/// The document with its schemas rewritten for client generators.
fn rewritten(document: &Document) -> yaml_serde::Value {
    let mut document = yaml_serde::to_value(document).expect("the document is YAML");
    request_rules::add(&mut document);
    schemas::rewrite(&mut document);
    document
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_committed_document_is_up_to_date() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../openapi.yaml");
        let generated = super::yaml();
        let is_current = std::fs::read_to_string(path).expect("openapi.yaml is at the root") == generated;

        // Writing an unchanged file would make Cargo compile the server again.
        if !is_current {
            assert!(std::env::var_os("UPDATE").is_some(), "openapi.yaml differs; UPDATE=1 writes it");
            std::fs::write(path, generated).expect("the document can be written");
        }
    }
}
