//! The rotation of the members' keys: which member has which key, what still needs an old one, and the next step.
//! Operators add and remove the keys themselves, as files.

mod advice;
mod entries;
mod jobs;
mod needs;
mod reports;
mod reseal;

pub use entries::{KeyGroup, KeyOverviewEntry};
pub use needs::{KeyDependent, KeyNeed, NeedExtent};

use crate::debug::debug_by_name;
use crate::error::Error;
use crate::jobs::with_causes;
use crate::ports::identity::Totp;
use crate::ports::{
    ClusterView, Freshness, HeldKeyKind, KeyInventory, KeyStage, KeyedCredential, KeyedCredentialStore, View,
};
use crate::replica::LocalReplica;
use crate::request::{AtRevision, RequestContext};
use domain::{ApiKey, ApiKeyId, AuditEntry, KeyLabel, Permission, Resource, Revision, Timestamp};
use needs::StoredNeeds;
use reports::ReportedKeys;
use std::sync::Arc;

/// Maximum number of users that are listed for one key.
const USERS_LISTED_MAX: u32 = 10_000;

/// What a node knows about its keys.
#[derive(Clone)]
pub struct KeyRotationPorts {
    pub inventory: Arc<dyn KeyInventory>,
    /// `None` on a node without an identity database.
    pub users: Option<UserKeyPorts>,
    /// Whether the node issues certificates to instances. They live longer than tokens.
    pub issues_certificates: bool,
}

debug_by_name!(KeyRotationPorts);

/// The credentials of users.
#[derive(Clone)]
pub struct UserKeyPorts {
    pub store: Arc<dyn KeyedCredentialStore>,
    pub totp: Arc<dyn Totp>,
}

debug_by_name!(UserKeyPorts);

/// Use cases for the keys of the members.
#[derive(Clone)]
pub struct KeyRotations {
    pub(crate) replica: LocalReplica,
    pub(crate) members: Arc<dyn ClusterView>,
    pub(crate) ports: Option<KeyRotationPorts>,
}

debug_by_name!(KeyRotations);

#[derive(Clone, Debug)]
pub struct KeyOverview {
    pub kinds: Vec<KeyGroup>,
    pub platform_keys: Vec<PlatformKeyAge>,
    /// The members whose keys are not known.
    pub unreported: Vec<String>,
    /// What could not be counted or listed, as sentences.
    pub omissions: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct PlatformKeyAge {
    pub id: ApiKeyId,
    pub name: KeyLabel,
    /// The time of its creation or last rotation; `None` once the audit chain has lost that entry.
    pub secret_created_at: Option<Timestamp>,
    pub expires_at: Option<Timestamp>,
    /// The end of the overlap after a rotation, while it lasts.
    pub previous_expires_at: Option<Timestamp>,
}

impl KeyRotations {
    /// Works without a leader and without the identity database. What was not counted is taken to need every old key.
    pub async fn overview(&self, ctx: &RequestContext) -> Result<AtRevision<KeyOverview>, Error> {
        let view = self
            .replica
            .authorized_view(ctx, Freshness::STALE, Permission::ClusterRead, Resource::Platform)
            .await?;
        let now = self.replica.now();
        let may = |permission| ctx.require(&view, permission, Resource::Platform, now).is_ok();

        let mut omissions = Vec::new();
        let mut reported = ReportedKeys::of(self.members.status().await);
        if let Some(ports) = &self.ports {
            match ports.inventory.root_key_files().await {
                Ok(files) => reported.name_root_keys(&files),
                Err(error) => omissions.push(format!("The files of the root keys were not read: {error}.")),
            }
        }
        let stored = StoredNeeds::count(self.ports.as_ref(), &view.state, &mut omissions).await;
        let mut kinds = entries::groups(&reported, &stored, now);

        if let Err(why) = self.list_users(&mut kinds, may(Permission::UserRead)).await {
            omissions.push(format!("The users of old keys are not listed: {why}."));
        }
        let mut platform_keys = Vec::new();
        if may(Permission::KeyRead) {
            for key in view.state.plain_api_keys(None) {
                platform_keys.push(age_of(key, &view, now)?);
            }
        } else {
            omissions.push(format!(
                "The platform's API keys are not listed: that needs {}.",
                Permission::KeyRead.as_str()
            ));
        }

        let item = KeyOverview { kinds, platform_keys, unreported: reported.unreported, omissions };
        Ok(AtRevision { item, revision: view.state.revision(), stale_for_ms: view.stale_for_ms })
    }

    /// Adds their users to the keys that are not current. The error says why that is not possible.
    async fn list_users(&self, kinds: &mut [KeyGroup], is_permitted: bool) -> Result<(), String> {
        let Some(users) = self.ports.as_ref().and_then(|ports| ports.users.as_ref()) else { return Ok(()) };
        for entry in kinds.iter_mut().flat_map(|group| &mut group.keys) {
            let Some(what) = credential_of(entry.key.kind) else { continue };
            let has_users = entry.needs.iter().any(|need| matches!(need.extent, NeedExtent::Count(_)));
            if entry.key.stage == KeyStage::Current || !has_users {
                continue;
            }
            if !is_permitted {
                return Err(format!("that needs {}", Permission::UserRead.as_str()));
            }
            let listed = users.store.users_of_key(what, &entry.key.reference, USERS_LISTED_MAX).await;
            entry.users = listed.map_err(|error| {
                tracing::warn!(error = with_causes(&error), "users of an old key not listed");
                error.to_string()
            })?;
        }
        Ok(())
    }
}

/// The credential of users that needs a key of this kind.
fn credential_of(kind: HeldKeyKind) -> Option<KeyedCredential> {
    match kind {
        HeldKeyKind::Pepper => Some(KeyedCredential::Password),
        HeldKeyKind::Cluster => Some(KeyedCredential::SecondFactor),
        HeldKeyKind::Signing
        | HeldKeyKind::Root
        | HeldKeyKind::Backup
        | HeldKeyKind::PeerCa
        | HeldKeyKind::ServerCa => None,
    }
}

fn age_of(key: &ApiKey, view: &View, now: Timestamp) -> Result<PlatformKeyAge, Error> {
    let entries = view.archive.audit_entries(Revision(key.revision.0.saturating_sub(1)), 1)?;
    let entry = entries.iter().find(|entry| entry.revision == key.revision);
    Ok(PlatformKeyAge {
        id: key.key.id.clone(),
        name: key.name.clone(),
        secret_created_at: entry.and_then(AuditEntry::at).filter(|at| at.is_known()),
        expires_at: key.expires_at,
        previous_expires_at: key.previous.as_ref().map(|previous| previous.ends_at).filter(|end| now < *end),
    })
}

#[cfg(test)]
mod tests;
