//! What needs a key: stored data, which is counted, and credentials in the hands of clients, which expire.

use super::KeyRotationPorts;
use super::reports::{HeldKeysNote, without_version};
use crate::enrolment::{CERTIFICATE_LIFETIME_MS, TOKEN_LIFETIME_MS};
use crate::identity::IdentityRules;
use crate::jobs::with_causes;
use crate::ports::identity::IdentityError;
use crate::ports::{CountsByKey, HeldKey, HeldKeyKind, KeyStage, KeyedCredential, KeyedCredentialStore};
use domain::{State, Timestamp};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeyDependent {
    Passwords,
    SecondFactors,
    Projects,
    Backups,
    /// The access tokens of sessions.
    AccessTokens,
    /// The short-lived tokens and certificates of enrolled instances and trust rules.
    InstanceCredentials,
}

impl KeyDependent {
    /// The stable name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Passwords => "passwords",
            Self::SecondFactors => "second_factors",
            Self::Projects => "projects",
            Self::Backups => "backups",
            Self::AccessTokens => "access_tokens",
            Self::InstanceCredentials => "instance_credentials",
        }
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum NeedExtent {
    Count(u64),
    /// The last one has expired by then.
    Until(Timestamp),
    NotCounted,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct KeyNeed {
    pub what: KeyDependent,
    pub extent: NeedExtent,
}

/// The stored data by key; `None` where it could not be counted.
#[derive(Debug, Default)]
pub(super) struct StoredNeeds {
    pub(super) passwords: Option<CountsByKey>,
    pub(super) factors: Option<CountsByKey>,
    pub(super) backups: Option<CountsByKey>,
    pub(super) projects: CountsByKey,
    /// Whether any project has a join token or a trust rule.
    pub(super) has_enrolment: bool,
}

impl StoredNeeds {
    /// Adds a sentence to `omissions` for whatever cannot be counted.
    pub(super) async fn count(
        ports: Option<&KeyRotationPorts>,
        state: &State,
        omissions: &mut Vec<String>,
    ) -> Self {
        let has_enrolment =
            state.projects_after(None).any(|project| state.enrolment_rules(&project.name).next().is_some());
        let mut needs = Self { has_enrolment, ..Self::default() };
        for row in state.seeds() {
            *needs.projects.entry(without_version(&row.seed.root_key).to_owned()).or_default() += 1;
        }
        let Some(ports) = ports else { return needs };

        match ports.inventory.backups_by_old_key().await {
            Ok(counts) => needs.backups = Some(counts),
            Err(error) => omissions.push(format!("Backups were not counted: {error}.")),
        }

        let Some(users) = &ports.users else {
            needs.factors = Some(CountsByKey::new());
            return needs;
        };
        if let Err(error) = needs.count_credentials(&*users.store).await {
            tracing::warn!(error = with_causes(&error), "passwords and second factors not counted");
            omissions.push(format!("Passwords and second factors were not counted: {error}."));
        }
        needs
    }

    async fn count_credentials(&mut self, store: &dyn KeyedCredentialStore) -> Result<(), IdentityError> {
        self.passwords = Some(store.count_by_key(KeyedCredential::Password).await?);
        self.factors = Some(store.count_by_key(KeyedCredential::SecondFactor).await?);
        Ok(())
    }

    /// What is stored under keys of a kind, if anything, with its counts.
    fn of_kind(&self, kind: HeldKeyKind) -> Option<(KeyDependent, Option<&CountsByKey>)> {
        match kind {
            HeldKeyKind::Pepper => Some((KeyDependent::Passwords, self.passwords.as_ref())),
            HeldKeyKind::Cluster => Some((KeyDependent::SecondFactors, self.factors.as_ref())),
            HeldKeyKind::Root => Some((KeyDependent::Projects, Some(&self.projects))),
            HeldKeyKind::Backup => Some((KeyDependent::Backups, self.backups.as_ref())),
            HeldKeyKind::Signing | HeldKeyKind::PeerCa | HeldKeyKind::ServerCa => None,
        }
    }

    /// The references of all keys of a kind that stored data needs.
    pub(super) fn references(&self, kind: HeldKeyKind) -> impl Iterator<Item = &String> {
        let counts = self.of_kind(kind).and_then(|(_, counts)| counts);
        counts.into_iter().flatten().filter(|(_, count)| **count > 0).map(|(reference, _)| reference)
    }

    /// The stored data that needs a key.
    pub(super) fn stored(&self, key: &HeldKey) -> Option<KeyNeed> {
        let (what, counts) = self.of_kind(key.kind)?;
        // A backup does not name its keys, so only a node that has a key can count for it.
        let is_unknown = key.kind == HeldKeyKind::Backup && key.stage != KeyStage::Current;
        let extent = match counts.map(|counts| counts.get(&key.reference)) {
            None => NeedExtent::NotCounted,
            Some(None) if is_unknown => NeedExtent::NotCounted,
            Some(None | Some(0)) => return None,
            Some(Some(count)) => NeedExtent::Count(*count),
        };
        Some(KeyNeed { what, extent })
    }

    /// The unexpired credentials that the holders of an old key may have signed with it before their last start.
    pub(super) fn issued(&self, key: &HeldKey, holders: &[&HeldKeysNote], now: Timestamp) -> Option<KeyNeed> {
        let (what, lifetime_ms) = match (key.stage, key.kind) {
            (KeyStage::Old, HeldKeyKind::Signing) => {
                let lifetime = IdentityRules::default().access_token;
                (KeyDependent::AccessTokens, i64::try_from(lifetime.as_millis()).unwrap_or(i64::MAX))
            }
            (KeyStage::Old, HeldKeyKind::Cluster) if self.has_enrolment => {
                let has_certificates = holders.iter().any(|note| note.issues_certificates);
                let lifetime_ms = if has_certificates { CERTIFICATE_LIFETIME_MS } else { TOKEN_LIFETIME_MS };
                (KeyDependent::InstanceCredentials, lifetime_ms)
            }
            _ => return None,
        };
        let left_ms = lifetime_ms.saturating_sub(holders.iter().map(|note| note.uptime_ms).min()?);
        let extent = NeedExtent::Until(Timestamp(now.0.saturating_add(left_ms)));
        (left_ms > 0).then_some(KeyNeed { what, extent })
    }
}
