//! The operations on the cluster.

use super::parameters::READ_QUERY;
use super::refusals::{BODY, CHANGE, IDENTITY, READ};
use crate::operation::response::{BodyForm, BodySchema, LOCATION, status};
use crate::operation::{AnyBody, InCluster, operations};
use crate::{
    ActiveVersionBody, AuditRetentionBody, AuditRetentionChange, ClusterBody, Code, DiagnosticsBody,
    DiscardSeedBody, JobListBody, KeyOverviewBody, KeyRotationBody, LeaderBody, LimitedListBody, List,
    LogFilterChange, MemberBody, MemberChange, NewMemberBody, NoBody, ReadOnlyChange, RotateSecretKeyBody,
    SecretKeyBody, SignInDelayBody, TransferBody,
};

const KEYS: &[Code] =
    &[Code::SeedChangeRefused, Code::SecretsNotConfigured, Code::SecretKeyUnavailable, Code::Unavailable];

const BACKUP: &[BodyForm] = &[BodyForm::new("application/octet-stream", BodySchema::Text)];

operations! {
    tag "cluster";

    /// Read the state of the cluster
    ///
    /// The state as the answering node sees it. Works without a leader. Ids are strings, because they may exceed 2^53.
    GET "/api/v1/cluster"
    get_cluster(InCluster) -> ClusterBody {
        responses: &[status(200, "The cluster")],
        refusals: &[&[Code::Unavailable]],
    }

    /// List the members of the cluster
    ///
    /// The members as the answering node sees them, sorted by id. The list always has one page.
    GET "/api/v1/cluster/members"
    list_members(InCluster) -> List<MemberBody> {
        responses: &[status(200, "The members")],
        refusals: &[&[Code::Unavailable]],
    }

    /// Add a member to the cluster
    ///
    /// The new node must be running, with `cluster.join` and an empty data folder. It catches up as a learner, then becomes
    /// a voter unless `learner` is true. The response waits for these steps. After 503 `member_behind`, the leader finishes
    /// the addition itself. A retry is always safe. The id of a removed member cannot be used again.
    POST "/api/v1/cluster/members"
    add_member(InCluster) takes NewMemberBody -> MemberBody {
        responses: &[
            status(201, "The new member").headers(&[LOCATION]),
            status(200, "The member already existed, with the same name and addresses"),
        ],
        refusals: &[
            CHANGE, BODY,
            &[
                Code::QuotaExceeded, Code::Contended, Code::MemberExists, Code::MemberNotJoining,
                Code::MemberRemoved, Code::MemberBehind, Code::MemberUnreachable, Code::MemberNotFound,
                Code::LastVoter, Code::QuorumAtRisk,
            ],
        ],
    }

    /// Change the addresses of a member
    ///
    /// The member must already run at the new address (`peer.listen` in its settings) and be reachable by the
    /// leader. Addresses that are left out do not change.
    PATCH "/api/v1/cluster/members/{member}"
    update_member(InCluster, member: &str) takes MemberChange -> MemberBody {
        responses: &[status(200, "The member")],
        refusals: &[
            CHANGE, BODY,
            &[
                Code::InvalidName, Code::MemberNotFound, Code::Contended, Code::MemberExists,
                Code::MemberNotJoining, Code::MemberRemoved, Code::MemberUnreachable,
            ],
        ],
    }

    /// Remove a member from the cluster
    ///
    /// The id can never be used again. If the member is the leader, it transfers the leadership first. Refused if the
    /// member is the last voter, or if the other reachable voters are no majority.
    DELETE "/api/v1/cluster/members/{member}"
    remove_member(InCluster, member: &str) -> NoBody {
        responses: &[status(204, "Removed")],
        refusals: &[
            CHANGE,
            &[
                Code::InvalidName, Code::MemberNotFound, Code::Contended, Code::LastVoter, Code::QuorumAtRisk,
                Code::QuotaExceeded,
            ],
        ],
    }

    /// Transfer the leadership
    ///
    /// The target must be a voter that is reachable and has caught up. Writes pause for a moment.
    POST "/api/v1/cluster/leadership-transfer"
    transfer_leadership(InCluster) takes TransferBody -> LeaderBody {
        responses: &[status(200, "The new leader")],
        refusals: &[CHANGE, BODY, &[Code::MemberNotFound, Code::Contended, Code::NoSuccessor]],
    }

    /// Make the cluster read-only, or writable again
    ///
    /// For maintenance. A read-only cluster refuses changes with 503 `read_only`, except pruning, membership changes, and
    /// revoking API keys or user rights.
    PUT "/api/v1/cluster/read-only"
    set_read_only(InCluster) takes ReadOnlyChange -> NoBody {
        responses: &[status(204, "Set")],
        refusals: &[CHANGE, BODY],
    }

    /// Read the retention of the audit chain
    ///
    /// Every member and every backup holds the audit chain, with one entry for each revision.
    GET "/api/v1/cluster/audit-retention"
    get_audit_retention(InCluster) -> AuditRetentionBody {
        responses: &[status(200, "The retention")],
        refusals: &[&[Code::Unavailable]],
    }

    /// Set the retention of the audit chain
    ///
    /// Older entries are pruned permanently, once the identity database has them. The searchable records in that database
    /// have their own retention (`identity.audit_kept_days`).
    PUT "/api/v1/cluster/audit-retention"
    set_audit_retention(InCluster) takes AuditRetentionChange -> NoBody {
        responses: &[status(204, "Set")],
        refusals: &[CHANGE, BODY],
    }

    /// Activate the newest format version
    ///
    /// Activates the newest format version of this node. All members must be up and support it. Afterwards, no member can
    /// return to a release without this version. The leader also activates it automatically after an upgrade
    /// (`upgrade.activate_after_minutes`).
    POST "/api/v1/cluster/activation"
    activate_version(InCluster) -> ActiveVersionBody {
        responses: &[status(200, "The active version")],
        refusals: &[CHANGE, &[Code::MemberUnreachable]],
    }

    /// Write a snapshot on this node
    ///
    /// The response does not wait for the snapshot. Afterwards, the node deletes the log entries that no member needs any
    /// more. Nodes also write snapshots automatically (`raft.snapshot_every_entries`). Works without a leader.
    POST "/api/v1/cluster/snapshot"
    write_snapshot(InCluster) -> NoBody {
        responses: &[status(202, "Started").content(&[])],
        refusals: &[&[Code::Unavailable]],
    }

    /// Read the log filter of this node
    ///
    /// Applies to the answering node only.
    GET "/api/v1/cluster/log-filter"
    get_log_filter(InCluster) -> LogFilterChange {
        responses: &[status(200, "The filter")],
        refusals: &[&[Code::Unavailable]],
    }

    /// Set the log filter of this node
    ///
    /// Applies to the answering node only, until it stops or reloads its settings (SIGHUP). Works without a leader.
    PUT "/api/v1/cluster/log-filter"
    set_log_filter(InCluster) takes LogFilterChange -> LogFilterChange {
        responses: &[status(200, "The new filter")],
        refusals: &[BODY, &[Code::Unavailable]],
    }

    /// Read the diagnostics of this node
    ///
    /// For support: the settings without secrets, and the newest lines of the log. Works without a leader.
    GET "/api/v1/cluster/diagnostics"
    get_diagnostics(InCluster) -> DiagnosticsBody {
        responses: &[status(200, "The diagnostics")],
        refusals: &[&[Code::Unavailable]],
    }

    /// List the background jobs
    ///
    /// The jobs of every member that responds within a second. Works without a leader. A job that is turned off is not
    /// listed.
    GET "/api/v1/cluster/jobs"
    list_jobs(InCluster) -> JobListBody {
        responses: &[status(200, "The jobs")],
        refusals: &[&[Code::Unavailable]],
    }

    /// Read the state of the keys for secret values
    ///
    /// The seeds on the answering node, and the root keys of every member that responds within a second. Works without a
    /// leader.
    GET "/api/v1/cluster/secret-key"
    get_secret_key(InCluster) -> SecretKeyBody {
        responses: &[status(200, "The state")],
        refusals: &[&[Code::Unavailable]],
    }

    /// Rotate the root key
    ///
    /// Gives each project a new seed under the current root key, which must be the same on every member. The earlier key opens
    /// no value that is written afterwards. Documents do not change, and earlier values stay readable.
    /// Repeat the request while `more` is true. Earlier backups still need the earlier key.
    POST "/api/v1/cluster/secret-key/rotate"
    rotate_secret_key(InCluster) takes RotateSecretKeyBody -> KeyRotationBody {
        responses: &[status(200, "The result")],
        refusals: &[CHANGE, BODY, KEYS],
    }

    /// Discard a lost seed
    ///
    /// Gives a project a new seed after its root key was lost. Its secret values can never be read again, and must be
    /// written anew. Refused while a member can open the seed.
    POST "/api/v1/cluster/secret-key/discard"
    discard_seed(InCluster) takes DiscardSeedBody -> NoBody {
        responses: &[status(204, "Discarded")],
        refusals: &[CHANGE, BODY, KEYS, &[Code::ProjectNotFound]],
    }

    /// Read the keys of the members
    ///
    /// Each key with its age, the members that have it, what still needs it, and the next step of its rotation. Works
    /// without a leader and without the identity database, and says what it could not count.
    GET "/api/v1/cluster/keys"
    get_cluster_keys(InCluster) -> KeyOverviewBody {
        responses: &[status(200, "The keys")],
        refusals: &[&[Code::Unavailable]],
    }

    /// Back up the cluster
    ///
    /// A file for `guardian restore`: all projects with their history, API keys and the audit chain at one revision. Users
    /// are in the identity database, which has its own backups. Requires the permissions to read members, documents,
    /// schemas, API keys and audit records on the whole platform. `consistency=stale` works without a leader.
    GET "/api/v1/cluster/backup"
    backup_cluster(InCluster) -> AnyBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The file").content(BACKUP)],
        refusals: &[READ, &[Code::DiskFull]],
    }

    /// List the principals that are limited most
    ///
    /// Counts the requests that all members have refused at a rate limit, or at a limit of the node. Works without a leader.
    GET "/api/v1/cluster/limited-principals"
    list_limited_principals(InCluster) -> LimitedListBody {
        responses: &[status(200, "The principals")],
        refusals: &[&[Code::Unavailable]],
    }

    /// Read the sign-in delay of a user
    ///
    /// Covers wrong passwords and second factors from all networks, but not the counter that a network has for all accounts.
    GET "/api/v1/users/{user}/sign-in-delay"
    get_sign_in_delay(InCluster, user: &str) -> SignInDelayBody {
        tag: "users",
        responses: &[status(200, "The delay")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::UserNotFound]],
    }

    /// Lift the sign-in delay of a user
    ///
    /// Resets the account's counters of failures. The caller must have all rights of the user, and must not be that user.
    DELETE "/api/v1/users/{user}/sign-in-delay"
    lift_sign_in_delay(InCluster, user: &str) -> NoBody {
        tag: "users",
        responses: &[status(204, "The delay is lifted")],
        refusals: &[
            IDENTITY, &[Code::InvalidName, Code::UserNotFound, Code::BeyondOwnRights, Code::InvalidBody],
        ],
    }
}
