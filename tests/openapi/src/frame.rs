//! The parts of the document that belong to no operation.

use guardian_api::operation::SESSION_COOKIE;
use guardian_api::{
    DocumentFailureBody, DryRunBody, ImportReportBody, JsonPatch, ProblemBody, RefusedLine,
    SchemaWarningBody, SchemaWarningsBody, ViolationBody,
};
use utoipa::OpenApi;
use utoipa::openapi::OpenApi as Document;
use utoipa::openapi::security::{ApiKey, ApiKeyValue, Http, HttpAuthScheme, SecurityScheme};

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Guardian",
        description = "A distributed, strongly consistent config service.\n\nEvery error response is a \
            problem document (RFC 9457, `application/problem+json`) with a stable `code`. Undocumented query \
            parameters and body members are refused. Limits: 8 KiB for a URL, 16 KiB for headers, 2 MiB for \
            a body. Lists and exports support gzip and zstd. A single config is never compressed, because its \
            `ETag` identifies exact bytes."
    ),
    servers((url = "/", description = "The node that serves this document")),
    tags(
        (name = "projects", description = "Projects and their environments"),
        (name = "schemas", description = "JSON Schemas and their versions"),
        (name = "configs", description = "Config documents and their history"),
        (name = "changes", description = "Policies, change requests, rollouts and alerts"),
        (name = "fleet", description = "The instances that read configs, and their contracts"),
        (name = "webhooks", description = "Endpoints that receive events"),
        (name = "transfer", description = "Export and import of projects and environments"),
        (name = "api-keys", description = "Credentials of programs"),
        (name = "auth", description = "Sign-in, sessions and second factors"),
        (name = "users", description = "Users, groups, organisations and roles"),
        (name = "audit", description = "Audit records"),
        (name = "cluster", description = "Members of the cluster"),
        (name = "operations", description = "Probes, metrics and this document, without authentication")
    ),
    components(schemas(DryRunBody, DocumentFailureBody, ImportReportBody, JsonPatch, ProblemBody, RefusedLine,
        guardian_api::ReaderEffectBody, guardian_api::ReviewBody, guardian_api::SecretPlaceBody,
        SchemaWarningBody, SchemaWarningsBody, ViolationBody))
)]
struct Frame;

/// The document without operations.
pub(crate) fn base() -> Document {
    let mut document = Frame::openapi();
    env!("CARGO_PKG_VERSION").clone_into(&mut document.info.version);
    let components = document.components.get_or_insert_default();
    let mut bearer = Http::new(HttpAuthScheme::Bearer);
    bearer.description = Some(
        "An API key, or the `access_token` of a user. `POST /api/v1/auth/login` returns a token, and \
         `POST /api/v1/auth/refresh` renews it"
            .to_owned(),
    );
    components.add_security_scheme("bearer", SecurityScheme::Http(bearer));
    let header = ApiKeyValue::with_description("X-API-Key", "An API key, `gdn_<type>_…`");
    components.add_security_scheme("api_key", SecurityScheme::ApiKey(ApiKey::Header(header)));
    let text = "A browser session: `POST /api/v1/auth/login?mode=cookie`. Changes also need `X-CSRF-Token`";
    let cookie = ApiKeyValue::with_description(SESSION_COOKIE, text);
    components.add_security_scheme("cookie", SecurityScheme::ApiKey(ApiKey::Cookie(cookie)));
    document
}
