//! The row of a contract.

use crate::{Actor, ChangeBodyId, ConfigId, ConsumerName, Digest, Revision, Timestamp};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct ContractId {
    pub config: ConfigId,
    pub consumer: ConsumerName,
}

/// The consumer can read every effective document of the config that satisfies a schema.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Contract {
    pub id: ContractId,
    /// The digest of the schema.
    pub digest: Digest,
    /// The size of the schema.
    pub bytes: u64,
    /// Whether it stays without a live instance. It then also holds in the environments that inherit from its own.
    pub is_permanent: bool,
    /// Whether a waiver or an emergency change broke it, and no document has satisfied it since.
    pub is_suspended: bool,
    /// The revision of the registration.
    pub revision: Revision,
    pub updated_at: Timestamp,
    pub updated_by: Actor,
}

/// The result of validating a change against the contracts that it reaches.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ContractVerdicts {
    /// The revision of the state that was used.
    pub checked: Revision,
    /// The contracts that the changed documents do not satisfy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub broken: Vec<ContractId>,
}

impl Contract {
    /// The id of the stored command that has the schema. These ids count down, so they meet no change request.
    pub fn body(&self) -> ChangeBodyId {
        ChangeBodyId { project: self.id.config.project.clone(), number: u64::MAX - self.revision.0 }
    }
}

impl ContractId {
    /// The name in the audit chain. Unlike a config key, it has no end that is ambiguous.
    pub(crate) fn path(&self) -> String {
        format!("{}#{}", self.config, self.consumer)
    }
}
