//! Warns of layers that override a new secret of their base with plaintext.

use super::{exposure, places};
use crate::invocation::Invocation;
use crate::output::{inert, note};
use guardian_client::api::{ConfigBody, ConfigMeta, EnvironmentBody, operations};
use guardian_client::{PAGE_SIZE_MAX, ProjectClient};
use std::iter::successors;

/// Checks the secrets that the previous version lacks, in the layers above that the caller may read.
pub async fn check(invocation: &Invocation, project: &ProjectClient, config: &ConfigBody) {
    let ConfigMeta { environment, key, version, .. } = &config.meta;
    let mut sealed = config.content.secrets().to_vec();
    if *version > 1
        && let Ok(Some(previous)) = exposure::layer(&project.environment(environment), key, version - 1).await
    {
        sealed.retain(|pointer| !previous.secrets().contains(pointer));
    }
    if sealed.is_empty() {
        return;
    }

    let list = project.request(operations::list_environments()).query("page_size", PAGE_SIZE_MAX);
    let all = list.pages::<EnvironmentBody>().all().await.unwrap_or_default();
    let base_of = |name: &str| all.iter().find(|environment| environment.name == name)?.base.as_deref();

    for EnvironmentBody { name, .. } in &all {
        if !successors(base_of(name), |name| base_of(name)).take(all.len()).any(|base| base == environment) {
            continue;
        }

        let call = project.environment(name).request(operations::get_config(key)).query("layer", "own");
        let Ok(own) = call.json::<ConfigBody>().await else { continue };
        let plain: Vec<_> =
            sealed.iter().filter(|pointer| exposure::has_plaintext(&own.content, pointer)).collect();
        if !plain.is_empty() {
            let mut words = vec!["set", key, "--env", name];
            words.extend(plain.iter().flat_map(|pointer| ["--seal", pointer]));
            note(&format!(
                "warning: {name}/{key} still has its own plaintext for {}.\n  To seal it now: {}",
                places(plain),
                inert(&invocation.suggestion_in(project, &words))
            ));
        }
    }
}
