//! Replaces the personal values of audit records by salted digests, fills them in again, and verifies them (ADR 0039).

use super::AuditAction;
use crate::debug::debug_by_name;
use crate::ports::identity::{
    AuditLog, AuditRecord, IdentityError, NewAuditRecord, OpaqueTokens, PersonalValue,
};
use crate::request::AddressBook;
use domain::{Digest, Timestamp, UserId};
use parking_lot::{Mutex, MutexGuard};
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

/// The member of a record's details that has the digests, by the names of their fields.
pub(super) const DIGESTS: &str = "personal";
/// The personal fields of single actions, besides the address and the user agent.
const FIELDS: [(AuditAction, &str); 4] = [
    (AuditAction::AuthLogin, "device"),
    (AuditAction::FactorKeyAdd, "name"),
    (AuditAction::UserCreate, "email"),
    (AuditAction::UserInvite, "resource"),
];
/// Maximum number of addresses that wait for the database. Further ones are lost.
const WAITING_MAX: usize = 10_000;

/// Stores personal values beside the audit.
pub(super) struct PersonalValues {
    log: Arc<dyn AuditLog>,
    random: Arc<dyn OpaqueTokens>,
    /// The source of salts. It is never stored.
    secret: OnceLock<Digest>,
    waiting: Mutex<BTreeMap<Digest, PersonalValue>>,
}

debug_by_name!(PersonalValues);

impl PersonalValues {
    pub(super) fn new(log: Arc<dyn AuditLog>, random: Arc<dyn OpaqueTokens>) -> Self {
        Self { log, random, secret: OnceLock::new(), waiting: Mutex::default() }
    }

    /// Stores the personal values of records, and returns the records with digests in their place.
    pub(super) async fn detach(
        &self,
        records: &[NewAuditRecord],
    ) -> Result<Vec<NewAuditRecord>, IdentityError> {
        let mut records = records.to_vec();
        let mut values = BTreeMap::new();
        for record in &mut records {
            let Ok(mut detail) = serde_json::from_str(&record.detail) else { continue };
            let mut digests = Map::new();
            let special = FIELDS.iter().find(|(action, _)| action.as_str() == &*record.action);
            for name in [Some("address"), Some("user_agent"), special.map(|(_, name)| *name)] {
                let Some(name) = name else { continue };
                let user = owner(record, name);
                let at = record.at;
                let Some(text) = field(record, &mut detail, name).filter(|text| !text.is_empty()) else {
                    continue;
                };
                let value = match user {
                    Some(user) => self.salted(&user, &std::mem::take(text), at),
                    None if name == "resource" => self.detach_invited(text, at).await?,
                    None => continue,
                };
                digests.insert(name.to_owned(), value.digest().to_string().into());
                values.insert(value.digest(), value);
            }
            if !digests.is_empty() {
                detail.insert(DIGESTS.to_owned(), digests.into());
                record.detail = Value::Object(detail).to_string();
            }
        }

        self.log.keep_values(&values.into_values().collect::<Vec<_>>()).await?;
        Ok(records)
    }

    /// Replaces an invited address by its digest. All nodes use the same one, so that a search finds the records.
    async fn detach_invited(
        &self,
        email: &mut String,
        used_at: Timestamp,
    ) -> Result<PersonalValue, IdentityError> {
        let salt = self.log.invited(email).await?.map_or_else(|| self.random.salt(), |known| known.salt);
        let value = PersonalValue { owner: email.clone(), salt, value: email.clone(), used_at };
        *email = value.digest().to_string();
        Ok(value)
    }

    /// Stores the addresses of changes.
    pub(super) async fn flush(&self) -> Result<(), IdentityError> {
        let values: Vec<_> = self.waiting().values().cloned().collect();
        self.log.keep_values(&values).await?;
        for value in &values {
            self.waiting().remove(&value.digest());
        }
        Ok(())
    }

    fn salted(&self, user: &UserId, text: &str, used_at: Timestamp) -> PersonalValue {
        // Not every database can store NUL.
        let value = text.replace('\0', "\u{fffd}");
        let secret = self.secret.get_or_init(|| self.random.salt());
        let subject = Digest::of(&[user.as_str().as_bytes(), &[0], value.as_bytes()]);
        PersonalValue { owner: user.to_string(), salt: Digest::of(&[&secret.0, &subject.0]), value, used_at }
    }

    fn waiting(&self) -> MutexGuard<'_, BTreeMap<Digest, PersonalValue>> {
        self.waiting.lock()
    }
}

impl AddressBook for PersonalValues {
    fn enter(&self, user: &UserId, address: IpAddr, at: Timestamp) -> Digest {
        let value = self.salted(user, &address.to_string(), at);
        let digest = value.digest();
        let mut waiting = self.waiting();
        if waiting.len() < WAITING_MAX {
            waiting.insert(digest, value);
        }
        digest
    }
}

/// The user whom a field describes.
fn owner(record: &NewAuditRecord, name: &str) -> Option<UserId> {
    match name {
        "email" => UserId::parse(&record.resource).ok(),
        "resource" => None,
        _ => record.actor.user(),
    }
}

fn field<'a>(
    record: &'a mut NewAuditRecord,
    detail: &'a mut Map<String, Value>,
    name: &str,
) -> Option<&'a mut String> {
    match (name, detail.get_mut(name)) {
        ("address", _) => Some(&mut record.address),
        ("resource", _) => Some(&mut record.resource),
        ("user_agent", _) => Some(&mut record.user_agent),
        (_, Some(Value::String(text))) => Some(text),
        _ => None,
    }
}

fn digests(record: &NewAuditRecord) -> BTreeMap<String, Digest> {
    #[derive(Deserialize)]
    struct DetailDigests {
        personal: BTreeMap<String, Digest>,
    }
    if !record.detail.contains(DIGESTS) {
        return BTreeMap::new();
    }
    serde_json::from_str(&record.detail).map_or_default(|DetailDigests { personal }| personal)
}

async fn stored(
    log: &dyn AuditLog,
    records: &[AuditRecord],
) -> Result<BTreeMap<Digest, PersonalValue>, IdentityError> {
    let wanted: BTreeSet<_> =
        records.iter().flat_map(|stored| digests(&stored.record).into_values()).collect();
    Ok(log.values(&Vec::from_iter(wanted)).await?.into_iter().collect())
}

/// Puts the values into stored records, for readers. An erased value is empty.
pub(crate) async fn fill(log: &dyn AuditLog, records: &mut [AuditRecord]) -> Result<(), IdentityError> {
    let values = stored(log, records).await?;
    for AuditRecord { record, .. } in records {
        let digests = digests(record);
        if digests.is_empty() {
            continue;
        }
        let mut detail: Map<String, Value> = serde_json::from_str(&record.detail).unwrap_or_default();
        detail.remove(DIGESTS);
        for (name, digest) in digests {
            if let Some(text) = field(record, &mut detail, &name) {
                *text = values.get(&digest).map_or_default(|found| found.value.clone());
            }
        }
        record.detail = Value::Object(detail).to_string();
    }
    Ok(())
}

/// The number of the first record with a value that was changed, or removed without an erasure.
pub(super) async fn first_altered(
    log: &dyn AuditLog,
    records: &[AuditRecord],
) -> Result<Option<u64>, IdentityError> {
    let values = stored(log, records).await?;
    let mut erased = BTreeSet::new();
    for AuditRecord { number, record, .. } in records {
        for (name, digest) in digests(record) {
            let is_intact = match (values.get(&digest), owner(record, &name)) {
                (Some(value), _) => value.digest() == digest,
                (None, Some(user)) if record.revision.is_none() => {
                    !erased.insert(user.clone()) || log.is_erased(&user).await?
                }
                // The address of a change may never have been stored, and an invitation names no user.
                (None, _) => true,
            };
            if !is_intact {
                return Ok(Some(*number));
            }
        }
    }
    Ok(None)
}
