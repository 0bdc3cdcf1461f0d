//! The values in an export file that look like passwords.

use crate::output::json_text;
use crate::secret::SuspectReport;
use crate::secret::suspect::{self, Suspicion};
use guardian_client::api::ExportLineBody;
use guardian_toolkit::failure::Result;
use std::collections::BTreeSet;

/// What an import writes as secrets.
#[derive(Debug, Default)]
pub struct ImportedSecrets {
    /// The environments that get secrets.
    pub environments: BTreeSet<String>,
    /// Whether `--seal` has chosen any value.
    pub has_new: bool,
}

impl ImportedSecrets {
    /// Points out the suspects of a file. With `seal`, marks them as secrets in its text. Lines keep their numbers, and
    /// one that cannot be read is left for the server to refuse.
    pub fn inspect(text: &mut String, seal: bool, mut report: SuspectReport<'_>) -> Result<Self> {
        let (mut found, mut marked) = (Self::default(), String::new());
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
        suspects.retain(|suspect| !seal || suspect.reason == Suspicion::Cipher);
        SuspectReport::sealing(&config.environment, &config.key, &chosen);
        report.add(&config.environment, &config.key, &suspects);
        let secrets = [config.content.secrets(), &chosen].concat();
        if !secrets.is_empty() {
            self.environments.insert(config.environment.clone());
        }
        if chosen.is_empty() {
            return Ok(None);
        }
        self.has_new = true;
        config.content = config.content.with_secrets(secrets);
        json_text(&ExportLineBody::Config(config)).map(Some)
    }
}
