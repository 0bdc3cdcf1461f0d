//! Warnings: alerts on a quota that is nearly used, on old secret values, on an API key that soon expires, and on a
//! stopped audit.

mod causes;
mod job;
mod secret_dates;

use crate::commit::{ChangeResult, Committer};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::identity::{KeyUses, Projector};
use crate::ports::Freshness;
use crate::replica::LocalReplica;
use crate::request::{AtRevision, RequestContext};
use domain::{AlertCommand, Command, Permission, ProjectName, Resource, ResourceKind};
pub use secret_dates::OverdueSecret;

/// Maximum number of overdue secret values in a response.
const LISTED_MAX: usize = 1000;

#[derive(Clone)]
pub struct ProjectWarnings {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    /// `None` on a node without an identity database.
    pub(crate) key_uses: Option<KeyUses>,
    /// `None` on a node without an identity database.
    pub(crate) projector: Option<Projector>,
}
debug_by_name!(ProjectWarnings);

/// The maximum age of a project's secret values, and the values that are older.
#[derive(Clone, Debug)]
pub struct SecretPolicy {
    pub max_age_ms: Option<i64>,
    /// Only those in configs that the caller may read, the oldest first.
    pub overdue: Vec<OverdueSecret>,
}

impl ProjectWarnings {
    pub async fn secret_policy(
        &self,
        ctx: &RequestContext,
        name: &ProjectName,
        freshness: Freshness,
    ) -> Result<AtRevision<SecretPolicy>, Error> {
        let resource = Resource::Project(name);
        let view = self.replica.authorized_view(ctx, freshness, Permission::ProjectRead, resource).await?;
        let project =
            view.state.project(name).ok_or_else(|| Error::not_found(ResourceKind::Project, name))?;

        let now = self.replica.now();
        let mut overdue = Vec::new();
        secret_dates::each_overdue(&view.state, project, now, |secret| {
            if ctx.require(&view, Permission::DocumentRead, Resource::Config(&secret.id), now).is_ok() {
                overdue.push(secret);
            }
            // Cutting the list on the way bounds its memory, however many values are overdue.
            if overdue.len() == 2 * LISTED_MAX {
                keep_oldest(&mut overdue);
            }
        })
        .await;
        keep_oldest(&mut overdue);

        Ok(AtRevision::new(SecretPolicy { max_age_ms: project.secret_max_age_ms, overdue }, &view))
    }

    pub async fn set_secret_policy(
        &self,
        ctx: &RequestContext,
        project: ProjectName,
        max_age_ms: Option<i64>,
    ) -> Result<ChangeResult<()>, Error> {
        let command = Command::Alert(AlertCommand::SetSecretPolicy { project, max_age_ms });
        self.committer.commit(ctx, command).await?.map(|_| Ok(()))
    }
}

fn keep_oldest(overdue: &mut Vec<OverdueSecret>) {
    overdue.sort_by_key(|secret| secret.written_at);
    overdue.truncate(LISTED_MAX);
}
