//! Administrator keys: the platform keys that have every permission and no limit. The last one cannot be revoked, and
//! the state remembers their replaced secrets, so that a restore cannot take one from the settings again.

use crate::{ApiKey, BuiltInRole, Digest, KeyRef, Revision, State};

impl State {
    /// The platform keys that can do everything, from everywhere and for ever.
    pub fn administrator_keys(&self) -> impl Iterator<Item = &ApiKey> {
        self.api_keys(None).filter(|key| self.is_administrator_key(key))
    }

    /// Whether this is the digest of a secret of an administrator key that was rotated or revoked.
    pub fn is_replaced_admin_key(&self, hash: &Digest) -> bool {
        self.replaced_admin_keys.contains_key(hash)
    }

    fn is_administrator_key(&self, key: &ApiKey) -> bool {
        key.key.project.is_none()
            && key.environments.is_none()
            && key.key_prefixes.is_none()
            && key.expires_at.is_none()
            && key.networks.is_none()
            && BuiltInRole::PlatformAdmin.permissions_in(self.era()).is_subset(&key.permissions)
    }

    pub(super) fn is_last_administrator_key(&self, key: &ApiKey) -> bool {
        self.era().has_replaceable_keys()
            && self.is_administrator_key(key)
            && self.administrator_keys().all(|other| other.key == key.key)
    }

    /// Whether the key gains the permissions of a new format version. Otherwise an activation could leave the cluster
    /// without an administrator key.
    pub(crate) fn gains_new_permissions(&self, key: &ApiKey) -> bool {
        if self.era().has_replaceable_keys() {
            self.is_administrator_key(key)
        } else {
            key.is_first_administrator()
        }
    }

    /// Remembers the current secret of a key that is about to be rotated or revoked, if it is an administrator key.
    pub(super) fn retire_admin_secret(&mut self, key: &KeyRef, revision: Revision) {
        let Some(key) = self.api_key(key).filter(|_| self.era().has_replaceable_keys()) else { return };
        if key.is_first_administrator() || self.is_administrator_key(key) {
            let hash = key.hash;
            self.replaced_admin_keys.insert(hash, revision);
        }
    }
}
