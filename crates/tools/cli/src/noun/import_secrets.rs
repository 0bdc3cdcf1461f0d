//! The values in an export file that look like passwords.

use crate::change::ReviewArgs;
use crate::output::{json_text, note, unpermitted_line};
use crate::secret::SuspectReport;
use crate::secret::suspect;
use guardian_client::api::{
    Code, ConfigItem, ExpectedVersion, ExportLineBody, LayerModeBody, TransactionBody,
    TransactionOperationBody, TransactionOperationKind, operations,
};
use guardian_client::{PAGE_SIZE_MAX, ProjectClient};
use guardian_toolkit::failure::Result;
use guardian_toolkit::warnings;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of configs in one dry run.
const TRIED_MAX: usize = 100;

/// What an import writes as secrets.
#[derive(Debug, Default)]
pub struct ImportedSecrets {
    /// The environments that get secrets.
    pub environments: BTreeSet<String>,
    /// Whether `--seal` has chosen any value.
    pub has_new: bool,
    /// The writes of the configs with secrets.
    operations: Vec<TransactionOperationBody>,
}

impl ImportedSecrets {
    /// Points out the suspects of a file. With `seal`, marks them as secrets in its text. Lines keep their numbers, and
    /// one that cannot be read is left for the server to refuse.
    pub fn inspect(text: &mut String, seal: bool, mut report: SuspectReport<'_>) -> Result<Self> {
        let mut found = Self::default();
        let mut marked = String::new();
        for line in text.lines() {
            let new = found.inspect_line(line, seal, &mut report)?;
            if seal {
                marked.extend([new.as_deref().unwrap_or(line), "\n"]);
            }
        }
        if seal {
            *text = marked;
        }
        report.finish(SuspectReport::IMPORT);
        Ok(found)
    }

    /// Names the instances that would lose a config. Only the dry run of a transaction knows them.
    pub async fn report_unpermitted(&self, project: &ProjectClient, review: &ReviewArgs) {
        let by_environment = self.operations.chunk_by(|a, b| a.environment == b.environment);
        for operations in by_environment.flat_map(|all| all.chunks(TRIED_MAX)) {
            let dry_run = async |operations: &[TransactionOperationBody]| {
                let call = project.request(operations::transact(&TransactionBody::new(operations.to_vec())));
                warnings::silently(review.attach(call).query("dry_run", true).send()).await
            };
            let mut tried = dry_run(operations).await;
            // An import replaces the whole document, which a transaction does only if it names the version.
            if tried.as_ref().is_err_and(|error| error.code() == Some(Code::SecretOmitted)) {
                tried = dry_run(&with_versions(project, operations).await).await;
            }
            if let Ok(tried) = tried
                && let Ok(Some(impact)) = tried.impact()
                && let Some(warning) = impact.readers.as_ref().and_then(unpermitted_line)
            {
                note(&warning);
            }
        }
    }

    /// Returns the new line, if it changes.
    fn inspect_line(
        &mut self,
        line: &str,
        seal: bool,
        report: &mut SuspectReport<'_>,
    ) -> Result<Option<String>> {
        let Ok(ExportLineBody::Config(mut config)) = serde_json::from_str(line) else { return Ok(None) };
        let mut suspects = suspect::find(&config.key, &config.content);
        let chosen = if seal { suspect::sealable(&suspects) } else { Vec::new() };
        suspects.retain(|suspect| !seal || suspect.reason.is_encrypted());
        SuspectReport::sealing(&config.environment, &config.key, &chosen);
        report.add(&config.environment, &config.key, &suspects);
        let secrets = [config.content.secrets(), &chosen].concat();
        if !secrets.is_empty() {
            self.environments.insert(config.environment.clone());
            self.operations.push(TransactionOperationBody {
                content: Some(config.content.clone().with_secrets(secrets.clone())),
                mode: Some(config.mode.unwrap_or(LayerModeBody::Replace)),
                ..TransactionOperationBody::new(
                    TransactionOperationKind::Put,
                    &config.environment,
                    &config.key,
                    ExpectedVersion::Any,
                )
            });
        }
        if chosen.is_empty() {
            return Ok(None);
        }
        self.has_new = true;
        config.content = config.content.with_secrets(secrets);
        json_text(&ExportLineBody::Config(config)).map(Some)
    }
}

/// The operations of one environment, each with the version of its layer if that can be read.
async fn with_versions(
    project: &ProjectClient,
    operations: &[TransactionOperationBody],
) -> Vec<TransactionOperationBody> {
    let environment = operations.first().map_or("", |first| &first.environment);
    let list = project.environment(environment).request(operations::list_configs()).query("layer", "own");
    let layers = list.query("page_size", PAGE_SIZE_MAX).pages::<ConfigItem>().all().await.unwrap_or_default();
    let versions: BTreeMap<_, _> =
        layers.iter().map(|layer| (layer.meta.key.as_str(), layer.meta.version)).collect();

    let mut operations = operations.to_vec();
    for operation in &mut operations {
        if let Some(version) = versions.get(operation.key.as_str()) {
            operation.expected_version = ExpectedVersion::Number(*version);
        }
    }
    operations
}
