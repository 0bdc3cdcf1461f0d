//! Use cases for the cluster and its members.

mod activation;

use crate::commit::Committer;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::exchange::{LimitedReport, MemberExchange};
use crate::ports::{
    Backup, BackupSource, ClusterMember, ClusterStatus, ClusterView, Freshness, MemberFault, MemberRefusal,
    MemberRole, Membership, View,
};
use crate::replica::LocalReplica;
use crate::request::{AtRevision, RequestContext};
use domain::{
    AdmissionRequest, ClusterId, Command, FORMAT_VERSION_MAX, KeptField, KeptFields, MemberAddress, MemberId,
    MemberName, NewMember, Permission, Resource, ResourceKind, Revision,
};
use std::sync::Arc;

/// The platform-wide permissions required for a backup, because a backup contains all the data that they protect.
const BACKUP_PERMISSIONS: [Permission; 5] = [
    Permission::ClusterRead,
    Permission::DocumentRead,
    Permission::SchemaRead,
    Permission::KeyRead,
    Permission::AuditRead,
];

/// Use cases for the cluster and its members.
#[derive(Clone)]
pub struct Cluster {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) members: Arc<dyn ClusterView>,
    pub(crate) membership: Arc<dyn Membership>,
    pub(crate) exchange: Arc<MemberExchange>,
    pub(crate) backups: Arc<dyn BackupSource>,
}

#[derive(Clone, Debug)]
pub struct AddedMember {
    /// The member as this node sees it.
    pub member: ClusterMember,
    /// Whether the node was not a member before.
    pub created: bool,
    /// The revision of its admission.
    pub revision: Revision,
}

/// New addresses of a member; `None` leaves an address unchanged.
#[derive(Clone, Debug)]
pub struct UpdateMember {
    pub id: MemberId,
    /// The address that the other members connect to.
    pub peer_addr: Option<MemberAddress>,
    /// The address that clients connect to.
    pub api_url: Option<MemberAddress>,
}

debug_by_name!(Cluster);

impl Cluster {
    /// The cluster id; `None` until this node has applied the log entry that sets it. The id is not secret.
    pub async fn id(&self) -> Option<ClusterId> {
        let view = self.replica.view(Freshness::STALE).await.ok()?;
        view.state.header().cluster_id.clone()
    }

    /// The cluster as this node sees it, with the state that this node has applied. Works without a leader, because
    /// operators need the status during an outage.
    pub async fn status(&self, ctx: &RequestContext) -> Result<(ClusterStatus, View), Error> {
        let view = self
            .replica
            .authorized_view(ctx, Freshness::STALE, Permission::ClusterRead, Resource::Platform)
            .await?;
        Ok((self.members.status().await, view))
    }

    /// Counts a request that this node has refused at a limit.
    pub fn count_refusal(&self, actor: &domain::Actor, limit: &str) {
        self.exchange.count_refusal(actor, limit, self.replica.now());
    }

    /// The principals that the members have refused most. Works without a leader.
    pub async fn limited(&self, ctx: &RequestContext) -> Result<(LimitedReport, View), Error> {
        let view = self
            .replica
            .authorized_view(ctx, Freshness::STALE, Permission::ClusterRead, Resource::Platform)
            .await?;
        Ok((self.exchange.limited(self.replica.now()), view))
    }

    /// Adds a node that is waiting to join the cluster. With `learner`, the node gets no vote. Without `learner`, the
    /// node becomes a voter once it has caught up. This also promotes an existing learner. If `replaces` names a
    /// member, that member is removed first. If the request is interrupted, the leader finishes the addition itself. A
    /// retry is safe.
    pub async fn add_member(
        &self,
        ctx: &RequestContext,
        new: NewMember,
        learner: bool,
        replaces: Option<MemberId>,
    ) -> Result<AddedMember, Error> {
        self.may_write(ctx).await?;
        let command = Command::AdmitMember(AdmissionRequest { member: new.clone(), learner, replaces });
        let done = self.membership.change(self.committer.proposal(ctx, command).await?).await?;
        let seen = self.members.status().await.members.into_iter().find(|member| member.id == new.id);
        let member = seen.unwrap_or_else(|| unseen(&new, !learner));
        Ok(AddedMember { member, created: done.changed, revision: done.revision })
    }

    /// Changes the addresses of a member. The member must already respond to the leader at the new address.
    pub async fn update_member(
        &self,
        ctx: &RequestContext,
        change: UpdateMember,
    ) -> Result<AtRevision<ClusterMember>, Error> {
        self.may_write(ctx).await?;
        let mut kept = KeptFields::NONE;
        kept.0.extend(change.peer_addr.is_none().then_some(KeptField::PeerAddr));
        kept.0.extend(change.api_url.is_none().then_some(KeptField::ApiUrl));
        let id = change.id;
        let missing = || Error::not_found(ResourceKind::Member, id);
        let found = |status: ClusterStatus| status.members.into_iter().find(|member| member.id == id);
        let now = found(self.members.status().await).ok_or_else(missing)?;
        let address = |text: &str| MemberAddress::parse(text).map_err(|error| Error::Internal(error.into()));
        let member = NewMember {
            id,
            name: MemberName::parse(&now.name).map_err(|error| Error::Internal(error.into()))?,
            peer_addr: change.peer_addr.map_or_else(|| address(&now.peer_addr), Ok)?,
            api_url: change.api_url.map_or_else(|| address(&now.api_url), Ok)?,
        };
        let command = Command::UpdateMember { member: member.clone(), kept };
        let done = self.membership.change(self.committer.proposal(ctx, command).await?).await?;
        let seen = found(self.members.status().await).unwrap_or_else(|| unseen(&member, now.voter));
        Ok(AtRevision { item: seen, revision: done.revision, stale_for_ms: None })
    }

    /// Permanently removes a member; its id is never accepted again.
    pub async fn remove_member(&self, ctx: &RequestContext, id: MemberId) -> Result<Revision, Error> {
        self.may_write(ctx).await?;
        let command = Command::RetireMember { id };
        Ok(self.membership.change(self.committer.proposal(ctx, command).await?).await?.revision)
    }

    /// Makes the cluster read-only for maintenance, or writable again. Returns the revision of the change.
    pub async fn set_read_only(&self, ctx: &RequestContext, on: bool) -> Result<Revision, Error> {
        Ok(self.committer.commit(ctx, Command::SetReadOnly { on }).await?.revision)
    }

    /// The state with the retention and the anchor of the audit chain.
    pub async fn audit_retention(&self, ctx: &RequestContext) -> Result<View, Error> {
        let permission = Permission::ClusterRead;
        let resource = Resource::Platform;
        self.replica.authorized_view(ctx, Freshness::LINEARIZABLE, permission, resource).await
    }

    /// Sets for how long the entries of the audit chain are retained; `None` retains all. Returns the revision of the
    /// change.
    pub async fn set_audit_retention(
        &self,
        ctx: &RequestContext,
        age_ms: Option<i64>,
    ) -> Result<Revision, Error> {
        Ok(self.committer.commit(ctx, Command::SetAuditRetention { age_ms }).await?.revision)
    }

    /// Activates the newest format version that this release supports, and returns it. All members must respond and
    /// support that version. Changes nothing if that version is already active.
    pub async fn activate_version(&self, ctx: &RequestContext) -> Result<AtRevision<u32>, Error> {
        let permission = Permission::ClusterWrite;
        let resource = Resource::Platform;
        let view = self.replica.authorized_view(ctx, Freshness::LINEARIZABLE, permission, resource).await?;
        let version = FORMAT_VERSION_MAX;
        let mut revision = view.state.revision();
        if view.state.header().active_version < version {
            let members = self.members.status().await.members;
            members.iter().try_for_each(|member| supports(member, version)).map_err(Error::Member)?;
            revision = self.committer.commit(ctx, Command::ActivateVersion { version }).await?.revision;
        }
        Ok(AtRevision { item: version, revision, stale_for_ms: None })
    }

    /// Whether all members support the newest format version of this release. `None` if some members do not respond and
    /// all responding members support the version.
    pub async fn is_upgraded(&self) -> Option<bool> {
        let members = self.members.status().await.members;
        let mut supported = members.iter().map(|member| member.format_version_max);
        if supported.clone().flatten().any(|supported| supported < FORMAT_VERSION_MAX) {
            return Some(false);
        }
        supported.all(|supported| supported.is_some()).then_some(true)
    }

    /// Transfers leadership. Returns the new leader, and the revision at which the permission was checked.
    pub async fn transfer_leadership(
        &self,
        ctx: &RequestContext,
        to: Option<MemberId>,
    ) -> Result<(MemberId, Revision), Error> {
        let revision = self.may_write(ctx).await?;
        Ok((self.membership.transfer(to).await?, revision))
    }

    /// Starts a snapshot on this node. Works without a leader. Returns the revision at which the permission was
    /// checked.
    pub async fn snapshot(&self, ctx: &RequestContext) -> Result<Revision, Error> {
        let revision = self.may_operate(ctx).await?.state.revision();
        self.membership.snapshot().await?;
        Ok(revision)
    }

    /// Checks that the caller may operate this node. Works without a leader. Returns the view in which the permission
    /// was checked.
    pub async fn may_operate(&self, ctx: &RequestContext) -> Result<View, Error> {
        let permission = Permission::ClusterWrite;
        let resource = Resource::Platform;
        self.replica.authorized_view(ctx, Freshness::STALE, permission, resource).await
    }

    /// Begins a backup of the whole replicated state, with the requested read consistency. For a stale backup, also
    /// returns the time since this node last heard from a leader, in milliseconds.
    pub async fn back_up(
        &self,
        ctx: &RequestContext,
        freshness: Freshness,
    ) -> Result<(Backup, Option<u64>), Error> {
        let view = self.replica.view(freshness).await?;
        self.require_all_reads(ctx, &view)?;
        Ok((self.backups.backup(self.replica.now()).await?, view.stale_for_ms))
    }

    /// Checks that the caller may continue to download a backup: the API key or session is still valid, and the caller
    /// still has the permissions. An expired access token is accepted. Must be called regularly during the download.
    pub async fn may_still_back_up(&self, ctx: &RequestContext) -> Result<(), Error> {
        let ctx = RequestContext { expires_at: None, ..ctx.clone() };
        self.require_all_reads(&ctx, &self.replica.view(Freshness::STALE).await?)
    }

    fn require_all_reads(&self, ctx: &RequestContext, view: &View) -> Result<(), Error> {
        let now = self.replica.now();
        BACKUP_PERMISSIONS
            .iter()
            .try_for_each(|permission| ctx.require(view, *permission, Resource::Platform, now))
    }

    async fn may_write(&self, ctx: &RequestContext) -> Result<Revision, Error> {
        let permission = Permission::ClusterWrite;
        let resource = Resource::Platform;
        let view = self.replica.authorized_view(ctx, Freshness::LINEARIZABLE, permission, resource).await?;
        Ok(view.state.revision())
    }
}

/// Checks that a member responds and supports a format version.
fn supports(member: &ClusterMember, version: u32) -> Result<(), MemberRefusal> {
    let (fault, detail) = match member.format_version_max {
        Some(supported) if supported >= version => return Ok(()),
        Some(supported) => (
            MemberFault::Outdated,
            format!("{} supports format version {supported}, not {version}: upgrade it first", member.name),
        ),
        None => (MemberFault::Unreachable, format!("{} does not respond", member.name)),
    };
    Err(MemberRefusal { fault, detail })
}

/// A placeholder for a member that this node does not list, because the membership has changed again in the meantime.
fn unseen(new: &NewMember, voter: bool) -> ClusterMember {
    ClusterMember {
        id: new.id,
        name: new.name.to_string(),
        role: if voter { MemberRole::Follower } else { MemberRole::Learner },
        voter,
        reachable: false,
        applied_index: None,
        lag: None,
        peer_addr: new.peer_addr.to_string(),
        api_url: new.api_url.to_string(),
        release: None,
        format_version_max: None,
        jobs: None,
        disk_low: None,
    }
}
