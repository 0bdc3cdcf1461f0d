//! The operations on schemas and bindings.

use super::parameters::{BATCH_QUERY, IF_CHANGED, IF_SCHEMA_MATCHES, PAGE_QUERY, READ_QUERY};
use super::refusals::{BODY, CHANGE, IN_ENVIRONMENT, IN_PROJECT, LAYERS, LIST, READ, SECRETS};
use crate::operation::response::{BodyForm, BodySchema, ETAG, LOCATION, status};
use crate::operation::{InEnvironment, InProject, StateChange, operations};
use crate::{
    BindingsBody, BoundConfigBody, Code, FailureListBody, List, NewSchema, NoBody, SchemaChange, SchemaItem,
    SchemaVersionBody, TransactionAnswer, UpdatedSchemaBody,
};

const FAILURES: &[BodyForm] = &[BodyForm::new("application/json", BodySchema::Declared).example(
    r#"{"items": [{"environment": "default", "key": "checkout.limits", "version": 3, "errors": [{"pointer": "",
        "schema_pointer": "/required", "keyword": "required", "message": "\"max_items\" is a required property"}]}],
        "next_page_token": "", "hidden": 0, "version": 2}"#,
)];

operations! {
    tag "schemas";

    /// List schemas
    ///
    /// The metadata of each schema's newest version, sorted by name.
    GET "/api/v1/projects/{project}/schemas"
    list_schemas(InProject) -> List<SchemaItem> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of schemas")],
        refusals: &[READ, LIST, IN_PROJECT],
    }

    /// Create a schema
    ///
    /// A near miss of a keyword or a format is refused as the hazard `unknown_keyword`. Other keywords that check
    /// nothing are listed in `warnings`. Schemas that refer to each other must have the same draft and different values
    /// of `$id`, and must not form a cycle. Checking one document may take 20,000,000 steps. Numbers may have 1,000
    /// digits, and an exponent within ±1,000.
    POST "/api/v1/projects/{project}/schemas"
    create_schema(InProject) takes NewSchema -> SchemaVersionBody {
        change: Some(StateChange::Reviewable),
        responses: &[status(201, "The schema").headers(&[ETAG, LOCATION])],
        refusals: &[
            SECRETS, CHANGE, BODY, IN_PROJECT,
            &[
                Code::SchemaExists, Code::QuotaExceeded, Code::SchemaTooLarge, Code::InvalidSchema,
                Code::SchemaChecksBusy, Code::HistoryPruned,
            ],
        ],
    }

    /// Read the newest version of a schema
    GET "/api/v1/projects/{project}/schemas/{schema}"
    get_schema(InProject, schema: &str) -> SchemaVersionBody {
        parameters: &[READ_QUERY, IF_CHANGED],
        responses: &[
            status(200, "The schema").headers(&[ETAG]),
            status(304, "Not changed since the entity tag in `If-None-Match`"),
        ],
        refusals: &[READ, IN_PROJECT, &[Code::SchemaNotFound]],
    }

    /// Read one version of a schema
    GET "/api/v1/projects/{project}/schemas/{schema}/versions/{version}"
    get_schema_version(InProject, schema: &str, version: u64) -> SchemaVersionBody {
        parameters: &[READ_QUERY, IF_CHANGED],
        responses: &[
            status(200, "The schema").headers(&[ETAG]),
            status(304, "Not changed since the entity tag in `If-None-Match`"),
        ],
        refusals: &[READ, IN_PROJECT, &[Code::SchemaNotFound, Code::VersionNotFound]],
    }

    /// List the versions of a schema
    ///
    /// The metadata of each version, newest first.
    GET "/api/v1/projects/{project}/schemas/{schema}/versions"
    list_schema_versions(InProject, schema: &str) -> List<SchemaItem> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of versions")],
        refusals: &[SECRETS, READ, LIST, IN_PROJECT, &[Code::SchemaNotFound, Code::SchemaChecksBusy]],
    }

    /// List the configs that are bound to a schema
    ///
    /// Pinned or not, sorted by environment and key. Omits configs that the caller may not read.
    GET "/api/v1/projects/{project}/schemas/{schema}/configs"
    list_bound_configs(InProject, schema: &str) -> List<BoundConfigBody> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of configs")],
        refusals: &[SECRETS, READ, LIST, IN_PROJECT, &[Code::SchemaNotFound, Code::SchemaChecksBusy]],
    }

    /// Create a new version of a schema
    ///
    /// With `strict`, every document that follows the schema is validated. If one fails, the response is 422
    /// `schema_breaks_documents` with the first 100 failures (10,000 in a dry run). With `ratchet`, the version is
    /// accepted, and failing documents stay until they are next written; a dry run lists them in `failures`. A
    /// schema can change from `ratchet` to `strict` when no document fails.
    PUT "/api/v1/projects/{project}/schemas/{schema}"
    update_schema(InProject, schema: &str) takes SchemaChange -> UpdatedSchemaBody {
        change: Some(StateChange::Reviewable),
        parameters: &[IF_SCHEMA_MATCHES],
        responses: &[status(200, "The schema").headers(&[ETAG])],
        refusals: &[
            SECRETS, CHANGE, BODY, IN_PROJECT,
            &[
                Code::SchemaNotFound, Code::QuotaExceeded, Code::SchemaTooLarge, Code::InvalidSchema,
                Code::SchemaBreaksDocuments, Code::SchemaChecksBusy, Code::Contended,
                Code::InvalidPrecondition, Code::SchemaVersionConflict, Code::HistoryPruned,
            ],
        ],
    }

    /// List the documents that fail a schema
    ///
    /// The documents that follow the schema and do not satisfy its newest version, sorted by environment and key. A
    /// page covers about 10,000 documents, so it may be short or empty and still have a `next_page_token`.
    GET "/api/v1/projects/{project}/schemas/{schema}/failures"
    list_schema_failures(InProject, schema: &str) -> FailureListBody {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of documents").content(FAILURES)],
        refusals: &[SECRETS, READ, LIST, IN_PROJECT, &[Code::SchemaNotFound, Code::SchemaChecksBusy]],
    }

    /// Delete a schema
    ///
    /// No document may be bound to it, and no version of another schema may refer to it.
    DELETE "/api/v1/projects/{project}/schemas/{schema}"
    delete_schema(InProject, schema: &str) -> NoBody {
        change: Some(StateChange::Reviewable),
        parameters: &[IF_SCHEMA_MATCHES],
        responses: &[status(204, "Deleted")],
        refusals: &[
            CHANGE, IN_PROJECT,
            &[
                Code::SchemaNotFound, Code::SchemaInUse, Code::InvalidPrecondition,
                Code::SchemaVersionConflict,
            ],
        ],
    }

    /// Bind configs to a schema
    ///
    /// In one transaction, binds the configs that match `keys` or `prefixes`. Each document is validated. `null` as schema
    /// removes the binding. Configs that already have the binding do not change and are not in the results. The same holds
    /// for flags and segments that are not in `keys`. At most 2,000 configs and 8 MiB may change; see `batch` for more.
    /// Needs read and write permission on all selected configs.
    POST "/api/v1/projects/{project}/environments/{environment}/bindings"
    bind_configs(InEnvironment) takes BindingsBody -> TransactionAnswer {
        tag: "configs",
        change: Some(StateChange::Reviewable),
        parameters: &[BATCH_QUERY],
        responses: &[status(200, "The result of each operation")],
        refusals: &[
            CHANGE, BODY, IN_ENVIRONMENT, LAYERS,
            &[Code::QuotaExceeded, Code::TooManyChanges, Code::UnknownSchema],
        ],
    }
}
