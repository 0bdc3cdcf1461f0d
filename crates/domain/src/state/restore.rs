//! Makes a new cluster from the state in a backup.

use super::{State, evolve};
use crate::limits::RESTORED_REVISIONS_SKIPPED;
use crate::{
    Actor, ApiKey, ApiKeyId, AuditEntry, ChangeKind, ClusterId, Command, Commit, ConfigId, ConfigTombstone,
    Content, Event, KeyRef, LayerMode, LostRevocations, Message, NewApiKey, NewConfigVersion, RequestId,
    Revision, Timestamp, Version,
};
use std::collections::{BTreeMap, BTreeSet};

/// Microseconds in a millisecond.
const MICROSECONDS: u64 = 1000;

/// The values that a restore sets in the state of a backup.
#[derive(Clone, Debug)]
pub struct Restore {
    /// The id of the new cluster.
    pub cluster_id: ClusterId,
    /// The first administrator key of the new cluster. The API keys in the backup stay valid, unless revoked below.
    pub admin_key: NewApiKey,
    /// The time of the restore.
    pub at: Timestamp,
    /// The request id in the audit record. A random one makes the id of the new incarnation random.
    pub request_id: RequestId,
    /// Configs to delete, because their documents break their schemas. Their history stays. If the base still has such
    /// a config, the environment gets a layer that hides it.
    pub invalid: Vec<ConfigId>,
    /// The revocations after the backup.
    pub revocations: LostRevocations,
}

/// The reason why a state cannot be restored into a new cluster.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum RestoreError {
    /// The new cluster has the id of the old cluster, so old members could join the new cluster.
    #[error("the backup is from cluster {0}: the new cluster needs a different id")]
    SameCluster(ClusterId),
    /// The state is from a cluster that was never initialised.
    #[error("the backup is from a cluster that was never initialised")]
    NoCluster,
    /// The state refuses one of the revocations.
    #[error("a revocation cannot be repeated: {0}")]
    Revocation(Box<crate::Rejection>),
    /// The restore would make a secret valid again that was rotated or revoked.
    #[error(
        "the administrator key in bootstrap.admin_key_sha256 was rotated or revoked, and must not become valid again. \
         Set the SHA-256 of the current administrator key there, or create the cluster's files with `guardian init`, \
         which prints a new key. See docs/access.md#platform-keys"
    )]
    ReplacedAdminKey,
}

impl State {
    /// Turns the state of a backup into the state of a new cluster, as one revision with an audit entry.
    pub fn restore(&mut self, restore: &Restore) -> Result<(Commit, AuditEntry), RestoreError> {
        match &self.header.cluster_id {
            None => return Err(RestoreError::NoCluster),
            Some(id) if *id == restore.cluster_id => return Err(RestoreError::SameCluster(id.clone())),
            Some(_) => {}
        }
        if self.is_replaced_admin_key(&restore.admin_key.hash) {
            return Err(RestoreError::ReplacedAdminKey);
        }

        let from = self.revision();
        let at = self.time_of(restore.at);
        let revision = self.revision_after_loss(at);
        let mut events = vec![Event::ClusterRestored { cluster_id: restore.cluster_id.clone(), from }];
        // The backup may have a key with this secret already, and a secret must identify only one key.
        if self.api_key_by_hash(&restore.admin_key.hash).is_none() {
            // The key gains the newer permissions with the upgrade, like every administrator key.
            let mut new = restore.admin_key.clone();
            new.permissions.retain(|permission| self.era().has(*permission));
            events.push(Event::ApiKeyCreated { key: admin_key(&new, revision, at) });
        }

        // The events of a restore do not pass through `decide`, so no policy, lock or contract refuses a removal.
        let message = Message::parse("The document broke its schema when a backup was restored");
        let message = message.expect("the constant is valid");
        let removed = self.to_remove(&restore.invalid).into_iter();
        events.extend(removed.filter_map(|(id, hides)| self.removal(id, hides, revision, at, &message)));

        // In a recovery, `decide` adds the alerts about schedules and pauses. A restore must add them itself.
        let ended = self.after_loss();
        let alerts = [self.schedule_alerts(&Command::Recover, &ended), self.ended_pauses(&ended)].concat();
        events.extend(ended.into_iter().chain(alerts));

        let mut commit = Commit {
            touched: Vec::new(),
            revision,
            at,
            actor: Actor::System,
            request_id: restore.request_id.clone(),
            provenance: restore.revocations.provenance(),
            events,
            rules: self.rules(),
        };

        // The revocations are decided on the restored state, and join its revision, so the new cluster has no revision
        // at which a revoked credential is valid. They are decided on a copy: if one is refused, `self` is unchanged.
        let mut restored = self.clone();
        evolve(&mut restored, &mut commit);
        let repeated = restore.revocations.decide(restored, restore.at, &restore.request_id);
        let repeated = repeated.map_err(|rejection| RestoreError::Revocation(Box::new(rejection)))?;
        commit.events.extend(repeated.into_iter().flat_map(|revocation| revocation.events));

        let audit = evolve(self, &mut commit);
        Ok((commit, audit))
    }

    /// The next revision after changes were lost. Clients may have seen the lost revisions and versions, so these
    /// numbers must never be reused. The new revision is therefore derived from the time `at`, in microseconds. No
    /// cluster makes a million revisions per second, so this number is above all earlier revisions, even those of an
    /// earlier restore of the same backup.
    pub(super) fn revision_after_loss(&self, at: Timestamp) -> Revision {
        let by_time = u64::try_from(at.0).unwrap_or(0).saturating_mul(MICROSECONDS);
        Revision(by_time.max(self.revision().0).saturating_add(RESTORED_REVISIONS_SKIPPED))
    }

    /// The layers to remove so that the `invalid` configs disappear. The map value is true if the base also has the
    /// config: deleting the layer would reveal the base's document, so the layer must be replaced by one that hides it.
    /// Merge layers on top of a removed layer are removed too, because on their own they would produce a different
    /// document.
    fn to_remove(&self, invalid: &[ConfigId]) -> BTreeMap<ConfigId, bool> {
        let mut removals = BTreeMap::new();
        for id in invalid {
            let environment = id.environment_id();
            let chain = self.chain(&environment);
            let inherits = chain.get(1).is_some_and(|base| self.stack(&base.config(&id.key)).exists());
            removals.entry(id.clone()).or_insert(inherits);

            // An environment above is affected only if its document is built on a layer of this chain. It needs no
            // hiding layer, because nothing is left for it to inherit.
            for above in self.subtree(&environment).into_iter().skip(1) {
                let above = above.config(&id.key);
                let lowest = self.stack(&above).layers.last().map(|layer| layer.id.environment_id());
                if lowest.is_some_and(|lowest| chain.contains(&lowest)) {
                    removals.insert(above, false);
                }
            }
        }
        removals
    }

    /// The event that removes a layer; `None` if there is nothing to remove.
    fn removal(
        &self,
        id: ConfigId,
        hides: bool,
        revision: Revision,
        at: Timestamp,
        message: &Message,
    ) -> Option<Event> {
        let created_at = self.config(&id).map(|config| config.created_at);
        let near = BTreeSet::new();
        // The next version after the backup may have been used by a lost change. The new revision is above them all.
        let version = Version(revision.0);
        let message = message.clone();

        if !hides {
            return Some(Event::ConfigDeleted(ConfigTombstone {
                id,
                version,
                created_at: created_at?,
                message,
                near,
            }));
        }

        let content = Content::empty();
        Some(Event::ConfigPut(NewConfigVersion {
            unsealed: Vec::new(),
            marked: Vec::new(),
            id,
            version,
            kind: if created_at.is_some() { ChangeKind::Update } else { ChangeKind::Create },
            binding: None,
            schema: None,
            digest: content.digest(),
            content,
            created_at: created_at.unwrap_or(at),
            message,
            mode: LayerMode::Hide,
            inherits_binding: true,
            near,
        }))
    }
}

/// The new administrator key, with an id that no key in the backup uses.
fn admin_key(new: &NewApiKey, revision: Revision, at: Timestamp) -> ApiKey {
    let id = ApiKeyId::parse(&format!("restore-{revision}")).expect("a word and a number are an id");
    ApiKey {
        key: KeyRef { project: None, id },
        name: new.name.clone(),
        hash: new.hash,
        prefix: new.prefix.clone(),
        permissions: new.permissions.clone(),
        environments: new.environments.clone(),
        key_prefixes: new.key_prefixes.clone(),
        expires_at: new.expires_at,
        created_at: at,
        created_by: Actor::System,
        origin: None,
        holders: BTreeSet::new(),
        revision,
        previous: None,
        secrets_ended_at: None,
        networks: None,
        assistant: None,
        monitor: None,
    }
}
