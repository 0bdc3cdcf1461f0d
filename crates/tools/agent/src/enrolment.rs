//! The table `[enrolment]`: the agent gets short-lived tokens instead of using an API key.

use super::settings::{AgentSettings, InstanceSettings};
use guardian_client::{EnrolmentFolder, ShortLivedCredential};
use guardian_toolkit::context::Target as Origin;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::instance_options;
use std::collections::BTreeMap;
use std::path::Path;

/// The folder with the key and the enrolment, below that of the last known good state.
const FOLDER: &str = "enrolment";

/// Gives `origin` the credential that the settings describe, and makes an agent with such a credential an instance,
/// unless it writes `ConfigMap`s: they get candidates only with `[instance]`. Paths are relative to `home`.
pub fn adopt(settings: &mut AgentSettings, origin: &mut Origin, home: &Path, state: &Path) -> Result {
    let Some(own) = &settings.enrolment else { return Ok(()) };
    if settings.context.as_ref().is_some_and(|context| context.api_key_file.is_some()) {
        return Err(
            Failure::usage("[enrolment] cannot be combined with api_key_file").advise("remove api_key_file")
        );
    }
    let mut unreported = InstanceSettings::default();
    let instance = if settings.instance.is_some() || settings.config_maps.is_empty() {
        settings.instance.get_or_insert_default()
    } else if settings.has_only_config_maps() {
        &mut unreported
    } else {
        let reason = "[enrolment] makes this agent an instance, so its [[configmap]] would get candidates";
        let advice = "add [instance], or give the [[configmap]] its own settings file and repeat --config";
        return Err(Failure::usage(reason).advise(advice));
    };
    let credential = match (&own.join_token_file, &own.trust_rule, &own.token_file) {
        (Some(file), None, None) => {
            let folder = EnrolmentFolder::new(state.join(FOLDER));
            // The enrolled id outlasts a change of the host name.
            let enrolled = folder.enrolment()?.map(|enrolled| enrolled.id);
            let given = instance.id.take().or(enrolled);
            let id = instance_options(given.as_deref(), BTreeMap::new())?.id().to_owned();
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
