//! Deliberate bugs (planted faults) in the product, which show that the simulation can find bugs. Also a switch that
//! runs blocking work on the calling thread. Compiled only with the feature `simulation` of the adapters, which the
//! simulation and the quick build of `scripts/build` have, and no release build. At most one fault is active:
//! `GUARDIAN_PLANTED` names it.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

static IN_PLACE: AtomicBool = AtomicBool::new(false);

/// Makes blocking work run on the calling thread from now on. A simulation runs on one thread in virtual time, and a
/// thread pool would run in real time.
pub fn run_in_place() {
    IN_PLACE.store(true, Ordering::Relaxed);
}

/// Whether blocking work runs on the calling thread.
pub fn runs_in_place() -> bool {
    IN_PLACE.load(Ordering::Relaxed)
}

macro_rules! faults {
    ($($(#[doc = $doc:literal])+ $variant:ident = $name:literal,)+) => {
        /// One planted fault.
        #[derive(Clone, Copy, Debug, Eq, PartialEq)]
        pub enum Fault {
            $($(#[doc = $doc])+ $variant,)+
        }

        impl Fault {
            pub const ALL: &[Self] = &[$(Self::$variant,)+];

            /// The name in `GUARDIAN_PLANTED`.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                }
            }

            /// A description of the fault.
            pub fn what(self) -> &'static str {
                match self {
                    $(Self::$variant => concat!($($doc),+).trim_ascii(),)+
                }
            }
        }
    };
}

faults! {
    /// The log reports entries as flushed before they are on disk.
    AckBeforeFsync = "ack-before-fsync",
    /// A vote is granted before it is on disk.
    VoteWithoutFsync = "vote-without-fsync",
    /// A checkpoint is committed before its segments are on disk.
    SegmentWithoutFsync = "segment-without-fsync",
    /// The leader takes the reply to an append for the reply to the next one.
    ReplyShifted = "reply-shifted",
    /// A linearizable read does not ask the leader for confirmation.
    ReadWithoutBarrier = "read-without-barrier",
    /// A read barrier also serves readers that arrived after it began.
    OldBarrier = "old-barrier",
    /// The leader takes itself and any follower that asks for a read barrier for a majority.
    ShortcutWithoutMajority = "shortcut-without-majority",
    /// The expected version is compared before the proposal, but not when the command is applied.
    VersionInHandler = "version-in-handler",
    /// A snapshot omits the history of schemas.
    SnapshotWithoutSchemas = "snapshot-without-schemas",
    /// After a restart the last entries are applied a second time.
    ApplyTwice = "apply-twice",
    /// Some audit entries are not stored.
    AuditGap = "audit-gap",
    /// A new schema version is not checked against the documents.
    SchemaWithoutCheck = "schema-without-check",
    /// A write is applied even if the schema changed after the document was checked.
    StalePin = "stale-pin",
    /// A forwarded proposal with an unknown outcome is sent again.
    ForwardTwice = "forward-twice",
    /// After a restart, one entry that was not applied counts as applied.
    SkipEntry = "skip-entry",
    /// A read with a minimum revision does not wait for it.
    NoMinimum = "no-minimum",
    /// A write whose outcome is unknown is reported as refused.
    UnknownAsRefused = "unknown-as-refused",
    /// Some changes are not sent to watchers.
    DropEvent = "drop-event",
    /// Some transactions omit one of their operations.
    TransactionHalf = "transaction-half",
    /// A large transaction that changes existing configs ends after the operations of a small one.
    LargeTransactionCut = "large-transaction-cut",
    /// The version checks of a transaction are not evaluated when it is applied.
    TransactionUnchecked = "transaction-unchecked",
    /// Receipts of idempotency keys are not stored.
    IdempotencyForgotten = "idempotency-forgotten",
    /// Idempotency keys are looked up before the proposal, but not when the command is applied.
    IdempotencyAtTheDoor = "idempotency-at-the-door",
    /// A retry at a node that lacks its receipt is refused without a second look.
    ReceiptMissed = "receipt-missed",
    /// Pruning also removes one version that the retention keeps.
    PruneTooMuch = "prune-too-much",
    /// The history is never pruned.
    PruneNever = "prune-never",
    /// Pruning the audit chain also removes the entry after the anchor.
    AuditPruneTooMuch = "audit-prune-too-much",
    /// The audit chain is never pruned.
    AuditPruneNever = "audit-prune-never",
    /// A member that catches up with a delta snapshot keeps the versions of purged configs.
    PurgeMissedInDelta = "purge-missed-in-delta",
    /// Some increments lack the changes since the file before them.
    IncrementLate = "increment-late",
    /// A change to a base passes the policies of the environments that inherit from it.
    BasePastGate = "base-past-gate",
    /// An import passes the policies.
    ImportPastGate = "import-past-gate",
    /// The author of a change request can approve it.
    SelfApproval = "self-approval",
    /// A change request is applied although its configs changed after the submission.
    ApplyStaleRequest = "apply-stale-request",
    /// A change request that was applied can be applied again, as a new leader may try.
    ApplyRequestTwice = "apply-request-twice",
    /// When its append stream ends, a follower assumes that the leader has exited and starts an election immediately.
    /// Voters do not check that the candidate's log is up to date.
    HintWithoutLogCheck = "hint-without-log-check",
    /// The check of a layer ignores changes to layers of other environments.
    OwnLayerOnly = "own-layer-only",
    /// The check of a layer ignores changes in environments that are two inheritance levels away.
    SecondLevelForgotten = "second-level-forgotten",
    /// The check of a layer ignores layers that hide the config.
    HideMissed = "hide-missed",
    /// The check of a layer ignores new layers in a base.
    LayerBelowMissed = "layer-below-missed",
    /// A new base is not checked against concurrent changes.
    BaseUnchecked = "base-unchecked",
    /// Some changes to a base are not sent to watchers of the environments above it.
    InheritedEventMissing = "inherited-event-missing",
    /// A candidate is also served to instances outside its cohort.
    CandidateOutsideCohort = "candidate-outside-cohort",
    /// A write is applied even if a contract was registered after the document was checked.
    StaleContract = "stale-contract",
    /// The keys of a rollout, and their schemas, stay writable.
    RolloutWithoutLock = "rollout-without-lock",
    /// The end of a rollout does not reset the watches of its instances.
    AbortWithoutReset = "abort-without-reset",
    /// An instance that has not answered counts as having applied the candidate.
    SilencePasses = "silence-passes",
    /// A write is applied even if a pointer was sealed after the document was prepared.
    SealForgotten = "seal-forgotten",
    /// A request writes its whole document over a newer one, in place of its own values.
    WholeDocumentWritten = "whole-document-written",
    /// A ready request starts before an earlier one on the same key.
    QueueJumped = "queue-jumped",
    /// A kill, a rollback and an emergency change leave the open requests on their keys as they are.
    KillForgotten = "kill-forgotten",
    /// The end of a temporary change is never due.
    TemporaryForever = "temporary-forever",
    /// The leader does not start the requests of the queue.
    QueueLeftToClients = "queue-left-to-clients",
    /// The merge of a request with a newer document adds a value that nobody has asked for.
    UnapprovedValue = "unapproved-value",
}

/// Whether the fault is active in this process.
pub fn is(fault: Fault) -> bool {
    static AWAKE: OnceLock<Option<Fault>> = OnceLock::new();
    let awake = AWAKE.get_or_init(|| {
        let name = std::env::var("GUARDIAN_PLANTED").ok()?;
        Some(named(&name).unwrap_or_else(|| panic!("GUARDIAN_PLANTED={name} is not a planted fault")))
    });
    *awake == Some(fault)
}

/// The fault with this name.
pub fn named(name: &str) -> Option<Fault> {
    Fault::ALL.iter().copied().find(|fault| fault.name() == name)
}
