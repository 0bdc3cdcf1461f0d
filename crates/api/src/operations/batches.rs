//! The operations on several configs at once.

use super::parameters::{
    BATCH_QUERY, COMPARE_QUERY, KEY_QUERY, PAGE_QUERY, PRUNE_QUERY, READ_QUERY, ROLLBACK_QUERY,
};
use super::refusals::{BODY, CHANGE, IN_ENVIRONMENT, LAYERS, LIST, READ};
use crate::operation::response::status;
use crate::operation::{InEnvironment, InProject, StateChange, operations};
use crate::{
    Code, CopyBody, DifferenceList, EnvironmentRollbackBody, FileMarkBody, FolderChangeBody, List, PlanBody,
    PlanCheckBody, PromotionBody, TransactionAnswer, TransactionBody,
};

operations! {
    tag "configs";

    /// Execute a transaction
    ///
    /// Applies all operations at one revision, or none. In a refusal, `operation` is the failed operation's index. With
    /// `validation_failed`, each of the `errors` has the index of its operation. The documents can have up to 8 MiB, and
    /// the body 10 MiB.
    POST "/api/v1/projects/{project}/transactions"
    transact(InProject) takes TransactionBody -> TransactionAnswer {
        change: Some(StateChange::Reviewable),
        parameters: &[PRUNE_QUERY],
        responses: &[status(200, "The result of each operation")],
        refusals: &[
            CHANGE, BODY, IN_ENVIRONMENT, LAYERS,
            &[
                Code::ConfigNotFound, Code::VersionConflict, Code::ConfigRepeated, Code::QuotaExceeded,
                Code::UnknownSchema,
            ],
        ],
    }

    /// Roll back an environment
    ///
    /// In one transaction, returns all configs to their state at a revision. Configs that were created since then are
    /// deleted, and those that were changed or deleted are restored. Kills and newer secrets stay. Each document must
    /// satisfy the current schema. At most 2,000 configs and 8 MiB may change; see `batch` for more. Use `dry_run=true` to see the
    /// effects first, and `expected_revision` to make exactly those changes.
    POST "/api/v1/projects/{project}/environments/{environment}/rollback"
    rollback_environment(InEnvironment) takes EnvironmentRollbackBody -> TransactionAnswer {
        change: Some(StateChange::Reviewable),
        parameters: &[BATCH_QUERY, ROLLBACK_QUERY],
        responses: &[status(200, "The result of each operation")],
        refusals: &[
            CHANGE, BODY, IN_ENVIRONMENT, LAYERS,
            &[
                Code::FutureRevision, Code::HistoryPruned, Code::NewerSecret, Code::QuotaExceeded,
                Code::TooManyChanges, Code::UnknownSchema, Code::VersionConflict,
            ],
        ],
    }

    /// Compare two environments
    ///
    /// The configs that differ, sorted by key, with the changes that turn the first document into the second. All pages
    /// show the same revision. Requires the permission to read the configs in both environments.
    GET "/api/v1/projects/{project}/compare"
    compare_environments(InProject) -> DifferenceList {
        parameters: &[COMPARE_QUERY, KEY_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of differences")],
        refusals: &[READ, LIST, IN_ENVIRONMENT, &[Code::FutureRevision, Code::HistoryPruned]],
    }

    /// Promote changes
    ///
    /// Copies the changes in `from` since the last promotion into `to`. This is a three-way merge: values changed only in
    /// `to` are kept. A promotion is one transaction of at most 2,000 configs and 8 MiB;
    /// see `batch` for more. It is refused if both environments changed a
    /// value, or if a valid document in `to` or in an inheriting environment would become invalid. Use `dry_run=true` to
    /// see the effects first, and `expected_revision` to promote exactly those changes. Secret values are left out.
    POST "/api/v1/projects/{project}/promotions"
    promote(InProject) takes PromotionBody -> TransactionAnswer {
        change: Some(StateChange::Reviewable),
        parameters: &[BATCH_QUERY],
        responses: &[status(200, "The result of each operation")],
        refusals: &[
            CHANGE, BODY, IN_ENVIRONMENT, LAYERS,
            &[
                Code::ConfigNotFound, Code::HistoryPruned, Code::PromotionConflicts, Code::QuotaExceeded,
                Code::TooManyChanges, Code::UnknownSchema, Code::VersionConflict,
            ],
        ],
    }

    /// Copy or move a config
    ///
    /// Writes the config's layers in all environments under a new key, with their bindings, as one transaction. With
    /// `move`, it also deletes the old key. The history stays with the old key. Requires the permission to read both keys
    /// in every environment, and to change each layer. Secret values are sealed again, which requires `config:secret:read`.
    POST "/api/v1/projects/{project}/copies"
    copy_config(InProject) takes CopyBody -> TransactionAnswer {
        change: Some(StateChange::Reviewable),
        responses: &[status(200, "The written and the deleted layers")],
        refusals: &[
            CHANGE, BODY, IN_ENVIRONMENT, LAYERS,
            &[
                Code::ConfigNotFound, Code::HistoryPruned, Code::QuotaExceeded, Code::TooManyChanges,
                Code::UnknownSchema, Code::VersionConflict,
            ],
        ],
    }

    /// Check a plan
    ///
    /// Checks changes to environments, schemas and configs in order, each on the state that the steps before it would leave.
    /// Never changes anything, so `dry_run` and `Idempotency-Key` have no effect. Each step needs the permissions of its
    /// change, and is refused as that change would be; `pointer` then names the step, such as `/steps/2`. The body can have
    /// up to 16 MiB.
    POST "/api/v1/projects/{project}/plan-checks"
    check_plan(InProject) takes PlanBody -> PlanCheckBody {
        change: Some(StateChange::OfRequest(&["propose", "allow", "seal"])),
        parameters: &[PRUNE_QUERY],
        responses: &[status(200, "Every step would be accepted")],
        refusals: &[
            CHANGE, BODY, IN_ENVIRONMENT, LAYERS,
            &[
                Code::BaseCycle, Code::ConfigNotFound, Code::ConfigRepeated, Code::EnvironmentExists,
                Code::InvalidSchema, Code::QuotaExceeded, Code::SchemaBreaksDocuments, Code::SchemaTooLarge,
                Code::UnknownBase, Code::UnknownSchema, Code::VersionConflict,
            ],
        ],
    }

    /// Apply the files of a folder
    ///
    /// A transaction for `guardian apply`, which also marks each config with a digest of its file. A `put` sets every value of
    /// its document, except the secrets that it leaves as they are. It builds only on earlier changes from folders. A
    /// `delete` of a key that a program uses is refused.
    POST "/api/v1/projects/{project}/folder"
    apply_folder(InProject) takes FolderChangeBody -> TransactionAnswer {
        change: Some(StateChange::Reviewable),
        responses: &[status(200, "The result of each operation")],
        refusals: &[
            CHANGE, BODY, IN_ENVIRONMENT, LAYERS,
            &[
                Code::ConfigNotFound, Code::VersionConflict, Code::ConfigRepeated, Code::QuotaExceeded,
                Code::UnknownSchema,
            ],
        ],
    }

    /// List the marks of files
    ///
    /// The live and deleted configs that a folder has written or is about to write, sorted by key.
    GET "/api/v1/projects/{project}/environments/{environment}/file-marks"
    list_file_marks(InEnvironment) -> List<FileMarkBody> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of marks")],
        refusals: &[READ, LIST, IN_ENVIRONMENT],
    }
}
