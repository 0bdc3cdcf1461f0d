//! The events of contracts.

use crate::audit::change::AuditChange;
use crate::entities::rules::EntityEvent;
use crate::{
    ChangeAction, ChangeBody, ChangeBodyId, Commit, Contract, ContractId, EffectAction, Event, EventEffect,
    Permission, Receipt, Resource, ResourceKind, State,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ContractEvent {
    /// `replaced` is the body of an earlier contract with this id.
    Registered {
        contract: Box<Contract>,
        body: Box<ChangeBody>,
        replaced: Option<ChangeBodyId>,
    },
    Deleted {
        id: ContractId,
        body: ChangeBodyId,
    },
    Suspended(ContractId),
    Resumed(ContractId),
}

impl ContractEvent {
    fn id(&self) -> &ContractId {
        match self {
            Self::Registered { contract, .. } => &contract.id,
            Self::Deleted { id, .. } | Self::Suspended(id) | Self::Resumed(id) => id,
        }
    }
}

impl<'a> EntityEvent<'a> for &'a ContractEvent {
    fn evolve(&self, state: &mut State, _: &Commit) {
        match *self {
            ContractEvent::Registered { contract, .. } => {
                state.contracts.insert(contract.id.clone(), Contract::clone(contract));
            }
            ContractEvent::Deleted { id, .. } => drop(state.contracts.remove(id)),
            ContractEvent::Suspended(id) | ContractEvent::Resumed(id) => {
                if let Some(contract) = state.contracts.get_mut(id) {
                    contract.is_suspended = matches!(self, ContractEvent::Suspended(_));
                }
            }
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let (action, digest) = match *self {
            ContractEvent::Registered { contract, .. } => {
                (ChangeAction::ContractRegister, Some(contract.digest))
            }
            ContractEvent::Deleted { .. } => (ChangeAction::ContractDelete, None),
            ContractEvent::Suspended(_) => (ChangeAction::ContractSuspend, None),
            ContractEvent::Resumed(_) => (ChangeAction::ContractResume, None),
        };
        Some(AuditChange { digest, ..AuditChange::new(action, &self.id().path()) })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let action = match *self {
            ContractEvent::Registered { replaced, .. } => EffectAction::of_write(replaced.is_some()),
            ContractEvent::Deleted { .. } => EffectAction::Delete,
            ContractEvent::Suspended(_) | ContractEvent::Resumed(_) => EffectAction::Update,
        };
        let id = ContractEvent::id(self);
        let needs = Some((Permission::DocumentRead, Resource::Config(&id.config)));
        Some(EventEffect::new(action, ResourceKind::Contract, &id.path(), needs))
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        let ContractEvent::Registered { contract, .. } = *self else { return None };
        Some(Receipt::Contract(contract.clone()))
    }
}

impl Contract {
    pub(crate) fn deleted(&self) -> Event {
        Event::Contract(ContractEvent::Deleted { id: self.id.clone(), body: self.body() })
    }
}
