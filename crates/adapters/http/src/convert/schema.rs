//! Bodies of schemas.

use super::document;
use crate::problem::failure_bodies;
use crate::times::rfc3339;
use application::ports::SchemaWarning;
use application::{FailuresPage, SchemaDetail, UpdatedSchema};
use domain::{Dialect, SchemaMode, SchemaUse};
use guardian_api::{
    FailureListBody, SchemaAnswer, SchemaItem, SchemaModeBody, SchemaUseBody, SchemaVersionBody,
    SchemaWarningBody, SchemaWarningsBody, UpdatedSchemaBody,
};

pub(crate) fn schema_item(detail: &SchemaDetail) -> SchemaItem {
    SchemaItem {
        project: detail.schema.id.project.to_string(),
        name: detail.schema.id.name.to_string(),
        version: detail.version.version.0,
        dialect: dialect_uri(detail.version.dialect).to_owned(),
        mode: mode_body(detail.schema.mode),
        bound_documents: detail.bound_documents,
        created_at: rfc3339(detail.version.at),
        created_by: detail.version.by.to_string(),
        created_by_email: None,
        revision: detail.version.revision.0,
    }
}

pub(crate) fn schema_body(detail: &SchemaDetail) -> SchemaVersionBody {
    let uses = detail.version.uses.iter().map(schema_use_body).collect();
    SchemaVersionBody { item: schema_item(detail), uses, schema: document(&detail.version.schema) }
}

pub(crate) fn updated_body(updated: &UpdatedSchema) -> UpdatedSchemaBody {
    let breaks = updated.breaks.as_ref().filter(|_| updated.detail.schema.mode == SchemaMode::Ratchet);
    UpdatedSchemaBody {
        body: schema_body(&updated.detail),
        failing_documents: breaks.map(|breaks| breaks.total),
        failures: breaks.map(|breaks| failure_bodies(&breaks.failures)),
    }
}

/// Adds the warnings about a new version to the body.
pub(crate) fn with_warnings<B>(body: B, detail: &SchemaDetail) -> SchemaAnswer<B> {
    SchemaAnswer { body, warnings: warnings_body(&detail.warnings) }
}

pub(crate) fn warnings_body(found: &application::ports::SchemaWarnings) -> SchemaWarningsBody {
    let warning = |warning: &SchemaWarning| SchemaWarningBody {
        pointer: warning.pointer.clone(),
        keyword: warning.keyword.clone(),
        suggestion: warning.suggestion.map(str::to_owned),
        message: warning.message.clone(),
    };
    let warnings = found.listed.iter().map(warning).collect();
    let warnings_total = Some(found.total).filter(|total| *total > 0);
    SchemaWarningsBody { warnings, warnings_total }
}

pub(crate) fn failure_list_body(found: &FailuresPage, next_page_token: String) -> FailureListBody {
    let items = failure_bodies(&found.page.items);
    FailureListBody { items, next_page_token, hidden: found.hidden, version: found.version.0 }
}

pub(crate) fn schema_use_body(used: &SchemaUse) -> SchemaUseBody {
    SchemaUseBody { name: used.name.as_str().to_owned(), version: used.version.0, newest: used.newest }
}

pub(crate) fn mode_body(mode: SchemaMode) -> SchemaModeBody {
    match mode {
        SchemaMode::Strict => SchemaModeBody::Strict,
        SchemaMode::Ratchet => SchemaModeBody::Ratchet,
    }
}

pub(crate) fn schema_mode(mode: SchemaModeBody) -> SchemaMode {
    match mode {
        SchemaModeBody::Strict => SchemaMode::Strict,
        SchemaModeBody::Ratchet => SchemaMode::Ratchet,
    }
}

/// The `$schema` of a dialect.
fn dialect_uri(dialect: Dialect) -> &'static str {
    match dialect {
        Dialect::Draft4 => "http://json-schema.org/draft-04/schema#",
        Dialect::Draft6 => "http://json-schema.org/draft-06/schema#",
        Dialect::Draft7 => "http://json-schema.org/draft-07/schema#",
        Dialect::Draft201909 => "https://json-schema.org/draft/2019-09/schema",
        Dialect::Draft202012 => "https://json-schema.org/draft/2020-12/schema",
    }
}
