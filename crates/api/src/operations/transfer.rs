//! The operations on exports and imports.

use super::parameters::{IMPORT_QUERY, MESSAGE_QUERY, OWN_LAYER_QUERY, READ_QUERY, REVEAL_QUERY};
use super::refusals::{IN_ENVIRONMENT, IN_PROJECT, READ, REVEAL, SECRETS};
use crate::operation::response::{BodyForm, BodySchema, OtherBody, status};
use crate::operation::{Handling, InEnvironment, InProject, StateChange, operations};
use crate::{Code, ExportLineBody, ImportReportBody};

const EXPORT: &[BodyForm] = &[
    BodyForm::new("application/octet-stream", BodySchema::Text),
    BodyForm::new("application/x-ndjson", BodySchema::Declared),
];
const IMPORT: OtherBody = OtherBody {
    description: Some("An export: the `export` line first, then the other lines"),
    content: &[
        BodyForm::new("application/octet-stream", BodySchema::Text),
        BodyForm::new("application/x-ndjson", BodySchema::Text).example(EXPORT_EXAMPLE),
    ],
};
const EXPORT_EXAMPLE: &str = r#"{"export":{"format":1,"project":"demo","revision":1042}}
{"environment":{"name":"default"}}
{"schema":{"name":"limits","version":1,"mode":"strict","schema":{"type":"object"}}}
{"config":{"environment":"default","key":"checkout.limits","schema":{"name":"limits"},"content":{"max_items":20}}}
{"end":{"environments":1,"schemas":1,"configs":1}}
"#;

operations! {
    tag "transfer";

    /// Export a project
    ///
    /// All environments, all versions of all schemas and all configs at one revision, one JSON object per line. The
    /// last line, `end`, has the counts: a file without it is incomplete. Needs a credential that may read the
    /// whole project.
    GET "/api/v1/projects/{project}/export"
    export_project(InProject) -> ExportLineBody {
        parameters: &[READ_QUERY, REVEAL_QUERY],
        responses: &[
            status(200, "The file. Both types have the same bytes; `application/x-ndjson` is the default")
                .content(EXPORT),
        ],
        refusals: &[READ, REVEAL, IN_PROJECT],
    }

    /// Export an environment
    ///
    /// The configs, and all versions of the schemas that they are bound to, in the format of a project export. An
    /// environment with a base is exported with its effective documents or, with `layer=own`, with its own layers.
    GET "/api/v1/projects/{project}/environments/{environment}/export"
    export_environment(InEnvironment) -> ExportLineBody {
        parameters: &[OWN_LAYER_QUERY, READ_QUERY, REVEAL_QUERY],
        responses: &[
            status(200, "The file. Both types have the same bytes; `application/x-ndjson` is the default")
                .content(EXPORT),
        ],
        refusals: &[READ, REVEAL, IN_ENVIRONMENT],
    }

    /// Import a file
    ///
    /// Accepts an export of this project, of another project or of another cluster. Limits: 256 MiB per body, 2 MiB per
    /// line. Every document is validated. The file is processed in parts of 16 MiB: each part is checked and then committed
    /// in transactions of at most 128 documents. After the first refused line nothing more is committed, and the rest is
    /// only checked. Identical items are skipped, so repeating the request continues an import that ended early. `replace`
    /// needs the `end` line. It also deletes items that the file lacks, within the scope of the export. Contracts and
    /// policies are added last, and only where the project has none.
    ///
    /// An import may take 9 minutes. Schema versions may get new numbers, and pinned configs follow them. If the
    /// project has the schema with another history, only the newest version is added, and configs pinned to a skipped
    /// version are refused. A `$ref` is never rewritten.
    POST "/api/v1/projects/{project}/import"
    import_project(InProject) -> ImportReportBody {
        handling: Handling::Import,
        change: Some(StateChange::Reviewable),
        parameters: &[IMPORT_QUERY, MESSAGE_QUERY],
        other_body: Some(IMPORT),
        responses: &[status(200, "What the import did")],
        refusals: &[
            SECRETS, IN_PROJECT,
            &[
                Code::InvalidParameter, Code::InvalidIdempotencyKey, Code::InvalidJson, Code::InvalidBody,
                Code::RequestTimeout, Code::BodyTooLarge, Code::UnsupportedMediaType, Code::ImportRefused,
                Code::SchemaChecksBusy, Code::Contended, Code::Unavailable, Code::OutcomeUnknown,
            ],
        ],
    }
}
