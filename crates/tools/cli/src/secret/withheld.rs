//! Warns of environments that get no secrets from their base, because it was set without the secret permission.

use crate::invocation::Invocation;
use crate::output::note;
use guardian_client::api::{EnvironmentDetail, operations};
use guardian_client::{PAGE_SIZE_MAX, ProjectClient};
use std::collections::BTreeSet;
use std::iter::successors;

/// Names such environments above `bases`, as far as the caller may list them.
pub async fn check(invocation: &Invocation, project: &ProjectClient, bases: &BTreeSet<&str>) {
    if bases.is_empty() {
        return;
    }
    let list = project.request(operations::list_environments()).query("page_size", PAGE_SIZE_MAX);
    let all = list.untyped().pages::<EnvironmentDetail>().all().await.unwrap_or_default();
    let base_of =
        |name: &str| all.iter().find(|listed| listed.environment.name == name)?.environment.base.as_deref();
    for name in
        all.iter().filter(|listed| listed.secrets_withheld).map(|listed| listed.environment.name.as_str())
    {
        let Some(base) = base_of(name) else { continue };
        if successors(Some(base), |name| base_of(name)).take(all.len()).any(|below| bases.contains(below)) {
            note(&format!(
                "warning: {name} gets no secrets from its base {base}, so its applications cannot read a config that \
                 inherits one. To pass them on, run with config:secret:read:\n  {}",
                invocation.suggestion_in(project, &["env", "update", name, "--base", base])
            ));
        }
    }
}
