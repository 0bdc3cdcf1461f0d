//! The rules of `decide`, `evolve` and the audit record that came with a format version, each under its name.
//!
//! Every rule of [`Era`] holds in a state that a node serves, so only a replay can make one false. A change request keeps
//! the [`RequestEra`] of its submission for as long as it is stored. Never change the version of a released rule: the
//! replay of an increment would then give another audit chain, and be refused.

use super::versions::FORMAT_VERSION_MIN;
use crate::limits::{SMALL_TRANSACTION_OPERATIONS_MAX, TRANSACTION_OPERATIONS_MAX};

/// The format version that introduced change requests.
const FIRST_OF_REQUESTS: u32 = 3;

/// Declares a predicate for each rule, which is true from the given format version on.
macro_rules! rules {
    ($era:ident: $($(#[$doc:meta])* $name:ident since $version:literal,)*) => {
        impl $era {
            $($(#[$doc])* pub(crate) fn $name(self) -> bool { self.0 >= $version })*
        }
    };
}

/// The rules that are in force in a state.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Era(pub(super) u32);

rules! { Era:
    /// The history and the schema versions have sizes, and quotas that limit them.
    counts_sizes since 1,
    /// A receipt names its project, and each project has a limit of receipts.
    limits_receipts_by_project since 1,
    /// A principal may revoke only an API key that has no more rights than the principal.
    protects_stronger_keys since 1,
    /// A deleted environment leaves the scopes of API keys.
    narrows_keys since 1,

    /// The audit record of the bootstrap names the format version.
    records_first_version since 2,
    records_key_origins since 2,
    records_member_changes since 2,

    /// A change that rebinds an inheriting environment's config needs the right to do so.
    checks_inherited_bindings since 3,
    has_flag_schema since 3,
    has_incarnation since 3,
    has_large_transactions since 3,
    /// A new cluster prunes its audit chain. An upgraded one retains it until an operator sets a retention.
    prunes_audit_by_default since 3,
    /// An API key lists the users who have learnt its secret.
    records_key_holders since 3,

    /// A suspended project and a read-only cluster accept what limits the harm of an incident.
    accepts_containment since 5,
    /// The last administrator key is protected, a replaced one stays invalid, and a recovery key may replace any key.
    has_replaceable_keys since 5,
    has_segment_schema since 5,
    /// A refusal names the end of all adjoining freezes.
    joins_freezes since 5,
    records_webhook_holders since 5,
    /// An applied request resolves the alerts about the stopped requests that it corrects.
    resolves_corrected_alerts since 5,

    /// The audit record of a rotation says how long the previous secret stays valid.
    records_overlaps since 6,

    /// No rollout selects its cohort by a threshold any more.
    names_all_cohorts since 7,
    /// The audit gives the changes of a request to its author.
    attributes_to_authors since 7,
    /// The audit record of a proposal names its configs.
    records_proposed_configs since 7,
    /// A new request has edits, and can wait in the queue. A change can be temporary.
    has_edits since 7,
    /// A config that gets another key takes a stricter exception of a policy with it.
    follows_moves since 7,
    /// A policy that demands no approval lets its environment be deleted, or get an empty base, while that has no configs.
    frees_empty_environments since 7,
    /// A permanent contract also holds in the environments that inherit from its own.
    inherits_contracts since 7,
    /// A rotation without an overlap ends the requests, the invitations and the assistants of its API key.
    ends_work_with_secret since 7,
    /// A plan gets the stages of a minimum plan that it lacks.
    completes_plans since 7,
    /// Whoever aborts or undoes a change may acknowledge its alert.
    acknowledges_own_stops since 7,
}

impl Era {
    /// The format version that a recovery activates, because older releases cannot decode its command.
    pub(crate) const RECOVERY_VERSION: u32 = 2;

    /// The format version of the commands that edits, the queue and temporary changes need.
    pub(crate) const EDITS_VERSION: u32 = 7;

    /// The format version of an environment that is created with a policy, of an exception that keeps its policy's plan, and
    /// of a policy with an order.
    pub(crate) const PROTECTION_VERSION: u32 = 7;

    /// The format version of monitors and their alarms.
    pub(crate) const ALARMS_VERSION: u32 = 7;

    pub(crate) fn of_version(version: u32) -> Self {
        Self(version)
    }

    pub(crate) fn transaction_operations_max(self) -> usize {
        if self.has_large_transactions() {
            TRANSACTION_OPERATIONS_MAX
        } else {
            SMALL_TRANSACTION_OPERATIONS_MAX
        }
    }

    /// The rules by which the policies judge a change that has no request.
    pub(crate) fn for_plain_changes(self) -> RequestEra {
        RequestEra(self.0)
    }
}

/// The rules that judge a change request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RequestEra(u32);

rules! { RequestEra:
    /// A stage must grow as the minimum plan does, and select instances of the protected environment.
    compares_plans_strictly since 4,
    /// A refusal says what the plan lacks.
    explains_shortfall since 4,
    /// Its reach follows the environments that are created and deleted, and its rollout does not lock them.
    follows_environments since 4,
    /// A retry can take over its approvals.
    lends_approvals since 4,
    /// A new base needs an approval where documents would need stages.
    needs_approval_for_base since 4,
    /// Only an approver releases a manual stage.
    needs_approver_to_advance since 4,
    /// Its rollout records who has paused it.
    records_pauses since 4,
    /// Its targets record whether their bindings were pinned.
    records_pins since 4,
    /// An alert opens if it misses its schedule.
    reports_missed_schedule since 4,
    /// If it is scheduled, it builds on the earlier scheduled requests of its keys.
    takes_steps since 4,
    /// The exceptions of a policy can cover it.
    uses_exceptions since 4,

    /// Its guard goes on beside a later rollout, which its undo aborts.
    guards_beside_rollouts since 5,
    /// Its findings have a code if the controller has stopped it.
    has_stop_codes since 5,

    /// Under automatic policies, it may skip its bakes, and its guard may end untested.
    may_be_automatic since 6,
}

impl RequestEra {
    /// The rules of a request that this release submits.
    pub(crate) const CURRENT: Self = Self(FORMAT_VERSION_MIN);

    /// Formats 4 and 5 each marked their requests with a field of their own. Later ones store their version.
    pub(super) fn of(has_cohort_rules: bool, has_direction: bool, rules_version: u32) -> Self {
        let marked = if has_direction {
            5
        } else if has_cohort_rules {
            4
        } else {
            FIRST_OF_REQUESTS
        };
        Self(rules_version.max(marked))
    }

    pub(crate) fn version(self) -> u32 {
        self.0
    }
}
