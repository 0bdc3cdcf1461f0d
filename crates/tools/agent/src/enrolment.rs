//! The table `[enrolment]`: the agent gets short-lived tokens instead of using an API key.

use super::settings::AgentSettings;
use guardian_client::{EnrolmentFolder, ShortLivedCredential};
use guardian_toolkit::context::Target as Origin;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::host_id;
use std::path::Path;

/// The folder with the key and the enrolment, below that of the last known good state.
const FOLDER: &str = "enrolment";

/// Gives `origin` the credential that the settings describe. Paths are relative to `home`.
pub fn adopt(settings: &mut AgentSettings, origin: &mut Origin, home: &Path, state: &Path) -> Result {
    let Some(own) = &settings.enrolment else { return Ok(()) };
    if settings.context.as_ref().is_some_and(|context| context.api_key_file.is_some()) {
        return Err(
            Failure::usage("[enrolment] cannot be combined with api_key_file").advise("remove api_key_file")
        );
    }
    let instance = settings.instance.get_or_insert_default();
    let credential = match (&own.join_token_file, &own.trust_rule, &own.token_file) {
        (Some(file), None, None) => {
            let folder = EnrolmentFolder::new(state.join(FOLDER));
            // The enrolled id outlasts a change of the host name.
            let enrolled = folder.enrolment()?.map(|enrolled| enrolled.id);
            let id = instance.id.take().or(enrolled).map_or_else(host_id, Ok)?;
            ShortLivedCredential::joining(folder, home.join(file), instance.id.insert(id).clone())
        }
        (None, Some(rule), Some(file)) => {
            ShortLivedCredential::exchanging_file(origin.project_name()?, rule, home.join(file))
        }
        _ => {
            return Err(Failure::usage(
                "[enrolment] needs either join_token_file, or trust_rule and token_file",
            ));
        }
    };
    origin.authenticate_with(credential);
    Ok(())
}
