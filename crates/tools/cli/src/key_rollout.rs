//! The rollout that is changing a config. A rollback or a kill cannot write to its candidate, so it aborts the rollout.

use crate::change::ChangeArgs;
use crate::invocation::Invocation;
use guardian_client::ProjectClient;
use guardian_client::api::{ChangeRequestBody, ChangeTargetBody, EnvironmentBody, operations};
use guardian_toolkit::failure::Result;
use guardian_toolkit::warnings;

/// A rollout that changes a key in the environment of the command, or in one of its bases. Its lock allows no second.
pub struct KeyRollout<'a> {
    invocation: &'a Invocation,
    key: &'a str,
    /// The id of its change request.
    pub id: u64,
    is_automatic: bool,
}

impl<'a> KeyRollout<'a> {
    /// `None` also if the caller may not list the rollout.
    pub async fn find(invocation: &'a Invocation, key: &'a str) -> Option<Self> {
        let project = invocation.project().ok()?;
        let environment = invocation.target.environment_name();
        let call = project.request(operations::list_changes()).query("state", "rolling");
        let mut rolling =
            call.query("environment", environment).pages::<ChangeRequestBody>().all().await.ok()?;
        rolling.retain(|request| request.targets.iter().any(|target| target.name == key));

        // A request may change this key in another environment, and only other keys in this one.
        if !rolling.is_empty()
            && let Some(chain) = chain(&project, environment).await
        {
            let is_layer = |target: &ChangeTargetBody| {
                target.name == key && target.environment.as_ref().is_some_and(|name| chain.contains(name))
            };
            rolling.retain(|request| request.targets.iter().any(is_layer));
        }
        let request = rolling.first()?;
        if request.target_count > 1 && leaves_unchanged(&project, request.id, key).await {
            return None;
        }
        Some(Self { invocation, key, id: request.id, is_automatic: request.impact.automatic })
    }

    /// Warns of the rollout, if there is one. A write that changes nothing meets no lock, and leaves it running.
    pub async fn warn(invocation: &'a Invocation, key: &'a str) {
        let Some(Self { id, .. }) = Self::find(invocation, key).await else { return };
        let text = format!(
            "the rollout of change request {id} still changes {key}. To stop it: guardian change undo {id}"
        );
        warnings::print("", &invocation.hints.complete(&text));
    }

    /// Whether the policies let a kill or a rollback with these options abort it.
    pub fn yields_to(&self, change: &ChangeArgs) -> bool {
        self.is_automatic && !change.review.only_proposes()
    }

    /// Aborts it, and says so. `result` is a sentence about what readers then get.
    pub async fn abort(&self, change: &ChangeArgs, reason: &str, result: &str) -> Result {
        let Self { invocation, key, id, .. } = *self;
        let text = format!("the rollout of change request {id}. {result}");
        if change.dry_run {
            return invocation.out.remark(&format!("Would abort {text}"));
        }

        let reason = change.review.emergency.as_deref().or(change.message.as_deref()).unwrap_or(reason);
        let call = invocation.project()?.request(operations::abort_change(id));
        let request: ChangeRequestBody = call.query("message", reason).json().await?;
        invocation.out.value(&request, key, || format!("Aborted {text}"))
    }
}

/// Whether the request only checks the key or writes it again as it is. Its targets do not show that, but its diffs do.
async fn leaves_unchanged(project: &ProjectClient, id: u64, key: &str) -> bool {
    let request = project.request(operations::get_change(id)).json::<ChangeRequestBody>().await;
    let Some(effects) = request.ok().and_then(|request| request.effects) else { return false };
    !effects.is_empty() && effects.iter().all(|effect| effect.name.rsplit('/').next() != Some(key))
}

/// The environment and its bases; `None` if the caller may not read them all.
async fn chain(project: &ProjectClient, environment: &str) -> Option<Vec<String>> {
    let mut chain = Vec::new();
    let mut next = Some(environment.to_owned());
    while let Some(name) = next.filter(|name| !chain.contains(name)) {
        next = project
            .environment(&name)
            .request(operations::get_environment())
            .json::<EnvironmentBody>()
            .await
            .ok()?
            .base;
        chain.push(name);
    }
    Some(chain)
}
