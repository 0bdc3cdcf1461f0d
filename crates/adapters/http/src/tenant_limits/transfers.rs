//! Slots for concurrent imports and exports.

use super::Tenant;
use crate::problem::Problem;
use domain::{Actor, ProjectName};
use limiter::{Limiter, LimiterList, LimiterPortion, LimiterRules};

/// An import may use tens of megabytes.
const IMPORTS: LimiterRules = LimiterRules::new("imports", 1, 4);
const EXPORTS: LimiterRules = LimiterRules::new("exports", 2, 8);
/// A principal with rights in many projects must not get the exports of them all.
const EXPORTS_OF_PRINCIPAL: LimiterRules = LimiterRules::new("exports", 2, LimiterRules::UNLIMITED);

/// The imports and exports of a node. Take a slot only after the caller is authorised.
pub(crate) struct TransferSlots {
    imports: Limiter<Tenant>,
    exports: Limiter<Tenant>,
    exports_of_principal: Limiter<Actor>,
}

/// A slot for one export, released on drop.
pub(crate) type ExportSlot = (LimiterPortion<Tenant>, LimiterPortion<Actor>);

impl TransferSlots {
    pub(crate) fn new(list: &LimiterList) -> Self {
        let imports = list.add(Limiter::new(IMPORTS));
        let exports = list.add(Limiter::new(EXPORTS));
        Self { imports, exports, exports_of_principal: Limiter::new(EXPORTS_OF_PRINCIPAL) }
    }

    /// Waits for a slot.
    pub(crate) async fn import(&self, project: &ProjectName) -> Result<LimiterPortion<Tenant>, Problem> {
        Ok(self.imports.take(&Tenant::Project(project.clone()), 1).await?)
    }

    /// Takes a slot for a file of a project, or of the platform, or refuses.
    pub(crate) fn export(&self, actor: &Actor, project: Option<&ProjectName>) -> Result<ExportSlot, Problem> {
        let own = self.exports_of_principal.try_take(actor, 1)?;
        let tenant =
            project.map_or_else(|| Tenant::Principal(actor.clone()), |name| Tenant::Project(name.clone()));
        Ok((self.exports.try_take(&tenant, 1)?, own))
    }
}
