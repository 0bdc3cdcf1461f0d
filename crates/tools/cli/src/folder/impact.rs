//! What policies demand of a plan.

use super::batch::check_call;
use super::plan::Plan;
use crate::batches::add_impact;
use crate::output::{impact_lines, note};
use guardian_client::Call;
use guardian_client::ProjectClient;
use guardian_client::api::{ImpactBody, PolicyBody, operations};

/// Prints the demands of the policies on standard error.
pub fn print(impact: Option<&ImpactBody>) {
    for line in impact.into_iter().flat_map(impact_lines) {
        note(&line);
    }
}

impl Plan {
    /// Prints the impact of a plan whose changes depend on each other. The check of such a plan has no impact, so each
    /// change is tried on the present state, which may refuse it.
    pub(super) async fn print_impact_of_steps(&self, project: &ProjectClient) {
        let policies = project.request(operations::list_policies()).pages::<PolicyBody>().all().await;
        let Ok(policies) = policies else {
            note("The policies could not be read, so their demands are not shown.");
            return;
        };
        let protected: Vec<String> = policies.into_iter().map(|policy| policy.environment).collect();
        if protected.is_empty() {
            return;
        }

        let existing = self.environments.iter().filter(|environment| !environment.is_new);
        let environments = existing.flat_map(|environment| {
            [environment.preparation(), environment.completion()]
                .map(|step| environment.call(project, step, None))
        });
        let calls = environments
            .flatten()
            .map(Call::untyped)
            .chain(self.schemas.iter().map(|schema| schema.call(project)));

        let mut impacts = Vec::new();
        for call in calls {
            impacts.push(
                check_call(self.allowing(call).query("dry_run", true))
                    .await
                    .and_then(|answer| answer.impact())
                    .ok(),
            );
        }
        for batch in self.batches() {
            impacts.push(self.try_batch(project, batch).await.ok());
        }

        let is_complete = impacts.iter().all(Option::is_some);
        let mut total = None;
        for impact in impacts.into_iter().flatten() {
            add_impact(&mut total, impact);
        }
        print(total.as_ref());
        if !is_complete {
            note(&format!(
                "Some changes depend on earlier ones, so their impact is not known yet. Protected: {}.",
                protected.join(", ")
            ));
        }
    }
}
