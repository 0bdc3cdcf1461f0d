//! The ports of the use cases, one file for each topic. Each port has one adapter and one fake.

mod backup;
mod changes;
mod clock;
mod cluster;
mod consensus;
mod egress;
mod held_keys;
pub mod identity;
mod ids;
mod key_mint;
mod keyring;
mod metrics;
mod overload;
mod root_keys;
mod schema_engine;
mod state_reader;

pub use backup::{
    Backup, BackupContent, BackupHead, BackupLog, BackupName, BackupSource, BackupStore, BackupTimes,
    Increment,
};
pub use changes::{
    CHANGES_READ_BYTES_MAX, CHANGES_READ_MAX, ChangePosition, ChangeQuery, ChangeSelector, ChangeSignal,
    Changes, ConfigChange, LoggedChanges,
};
pub use clock::Clock;
pub use cluster::{
    ClusterMember, ClusterStatus, ClusterView, MemberFault, MemberRefusal, MemberRole, Membership,
    MembershipError, MembershipOutcome,
};
pub use consensus::{Consensus, ConsensusError};
pub use egress::{
    ATTEMPT_LIFETIME_MS, ATTEMPTS_RETAINED_MAX, AttemptCause, AttemptLog, DeliveryAttempt, DetachedTask,
    Egress, EgressError, OutgoingMessage, PostReply,
};
pub use held_keys::{
    CountsByKey, HeldKey, HeldKeyKind, KeyInventory, KeyStage, KeyedCredential, KeyedCredentialStore,
    SealedFactor,
};
pub use ids::IdGenerator;
pub use key_mint::{KeyMint, MintedKey};
pub use keyring::{KeyFault, Keyring, RenewedSeed, ValueCipher};
pub use metrics::MetricSource;
pub use overload::Overload;
pub use root_keys::{KeyReport, KeyService, RootKeyFault, RootKeyNames, RootKeys, SeedState};
pub use schema_engine::{
    CheckFault, CompiledSchema, SHORT_CHECK_BYTES_MAX, SchemaEngine, SchemaFault, SchemaWarning,
    SchemaWarnings, Validator, Violation,
};
pub use state_reader::{Archive, ArchiveError, Consistency, Freshness, StateReader, View};
