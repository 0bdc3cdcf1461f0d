//! Tracks the configs that a watch has delivered, to drop duplicate events and to convert a new snapshot to changes.

use super::{ConfigDeletion, ConfigOrigin, WatchUpdate};
use guardian_api::{WatchEvent, WatchMeta, WatchPut};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// The configs that a watch has delivered.
#[derive(Debug, Default)]
pub(super) struct DeliveredConfigs {
    /// The revision of each config.
    revisions: BTreeMap<String, u64>,
    /// The keys of the snapshot that is being received.
    snapshot: Option<BTreeSet<String>>,
    /// The last revision that is complete.
    synced: Option<u64>,
    /// The cluster that sent the configs.
    origin: Arc<ConfigOrigin>,
}

impl DeliveredConfigs {
    /// The last revision that is complete, from which a watch resumes.
    pub(super) fn synced(&self) -> Option<u64> {
        self.synced
    }

    /// Whether a response and the delivered configs come from different clusters.
    pub(super) fn is_from_other_cluster(&self, origin: &ConfigOrigin) -> bool {
        self.synced.is_some() && self.origin.cluster_id != origin.cluster_id
    }

    /// Sets the cluster of the next events.
    pub(super) fn set_origin(&mut self, origin: ConfigOrigin) {
        if *self.origin != origin {
            self.origin = Arc::new(origin);
        }
    }

    /// Discards the revisions, because they are from another cluster or from before a restore. The next snapshot then
    /// delivers every config again, and reports missing configs as deleted.
    pub(super) fn forget_revisions(&mut self) {
        self.synced = None;
        self.revisions.values_mut().for_each(|revision| *revision = 0);
    }

    /// Discards an interrupted snapshot. The server starts it again.
    pub(super) fn interrupt(&mut self) {
        self.snapshot = None;
    }

    /// Converts a server event to updates, and appends them to `out`. `id` is the revision that the event completes.
    pub(super) fn receive(&mut self, event: WatchEvent, id: Option<u64>, out: &mut VecDeque<WatchUpdate>) {
        match event {
            WatchEvent::Put(put) => self.put(put, out),
            WatchEvent::Delete(deletion) => {
                let WatchMeta { key, revision, updated_by, updated_at, .. } = deletion.meta;
                self.delete(
                    ConfigDeletion {
                        key,
                        revision,
                        deleted_by: Some(updated_by),
                        deleted_at: Some(updated_at),
                    },
                    out,
                );
            }
            WatchEvent::Reset(reset) => {
                self.begin_snapshot();
                reset.items.into_iter().for_each(|item| self.put(item, out));
            }
            WatchEvent::Bookmark(_) => {}
        }
        if let Some(revision) = id {
            self.complete(revision, out);
        }
    }

    /// Begins a snapshot, which replaces all earlier events.
    pub(super) fn begin_snapshot(&mut self) {
        self.snapshot = Some(BTreeSet::new());
    }

    pub(super) fn is_in_snapshot(&self) -> bool {
        self.snapshot.is_some()
    }

    pub(super) fn put(&mut self, put: WatchPut, out: &mut VecDeque<WatchUpdate>) {
        let key = &put.meta.key;
        let revision = put.meta.revision;
        let known = self.revisions.insert(key.clone(), revision);
        let is_new = match &mut self.snapshot {
            Some(keys) => {
                keys.insert(key.clone());
                known != Some(revision)
            }
            None => known.is_none_or(|known| known < revision),
        };
        if is_new {
            out.push_back(WatchUpdate::Put(Box::new(put)));
        }
    }

    /// Notes that a config exists, although its document was not sent.
    pub(super) fn keep(&mut self, key: &str) {
        self.revisions.entry(key.to_owned()).or_default();
        if let Some(keys) = &mut self.snapshot {
            keys.insert(key.to_owned());
        }
    }

    pub(super) fn delete(&mut self, deletion: ConfigDeletion, out: &mut VecDeque<WatchUpdate>) {
        // If the key is unknown, its deletion was already delivered, and this event is a duplicate.
        if self.revisions.remove(&deletion.key).is_some() {
            out.push_back(WatchUpdate::Deleted(deletion));
        }
    }

    /// Ends a revision, or a snapshot.
    pub(super) fn complete(&mut self, revision: u64, out: &mut VecDeque<WatchUpdate>) {
        if let Some(keys) = self.snapshot.take() {
            let gone: Vec<String> =
                self.revisions.keys().filter(|key| !keys.contains(*key)).cloned().collect();
            for key in gone {
                self.revisions.remove(&key);
                out.push_back(WatchUpdate::Deleted(ConfigDeletion {
                    key,
                    revision,
                    deleted_by: None,
                    deleted_at: None,
                }));
            }
        }
        self.synced = Some(revision);
        out.push_back(WatchUpdate::Synced { revision, origin: self.origin.clone() });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses a server event in test notation: `+key@revision`, `-key@revision`, `reset`, `synced@revision` or
    /// `bookmark@revision`. A `!` at the end means that it has an id.
    fn parse(text: &str) -> (Option<WatchEvent>, Option<u64>) {
        let (text, last) = text.strip_suffix('!').map_or((text, false), |text| (text, true));
        let (name, revision) = text.split_once('@').unwrap_or((text, "0"));
        let revision: u64 = revision.parse().expect("a revision");
        let id = (last || matches!(name, "synced" | "bookmark")).then_some(revision);
        let data = |key: &str| {
            format!(
                r#"{{"project":"p","environment":"e","key":"{key}","version":1,"revision":{revision},"schema":null,
                "message":"","created_at":"t","updated_at":"t","updated_by":"a","content":{revision}}}"#
            )
        };
        let (kind, data) = match name.split_at(1) {
            ("+", key) => ("put", data(key)),
            ("-", key) => ("delete", data(key)),
            _ if name == "reset" => return (None, None),
            _ => ("bookmark", format!(r#"{{"revision":{revision}}}"#)),
        };
        (WatchEvent::parse(kind, &data).expect("valid data"), id)
    }

    fn show(event: &WatchUpdate) -> String {
        match event {
            WatchUpdate::Put(put) => format!("+{}@{}", put.meta.key, put.meta.revision),
            WatchUpdate::Deleted(deleted) => format!("-{}@{}", deleted.key, deleted.revision),
            WatchUpdate::Synced { revision, .. } => format!("={revision}"),
        }
    }

    fn check(received: &str, delivered: &str) {
        let mut known = DeliveredConfigs::default();
        let mut out = VecDeque::new();
        for text in received.split(' ') {
            if text == "other" {
                known.forget_revisions();
                continue;
            }
            match parse(text) {
                (Some(event), id) => known.receive(event, id, &mut out),
                (None, _) => known.begin_snapshot(),
            }
        }
        let shown: Vec<String> = out.iter().map(show).collect();
        assert_eq!(shown.join(" "), delivered, "{received}");
    }

    #[test]
    fn the_initial_state_and_changes_are_delivered() {
        check("reset +a@1 +b@2 synced@5 +a@6! -b@7!", "+a@1 +b@2 =5 +a@6 =6 -b@7 =7");
        check("reset synced@5 bookmark@9", "=5 =9");
    }

    #[test]
    fn the_first_part_of_an_interrupted_revision_is_delivered_once() {
        check("reset synced@1 +a@2 +a@2 +b@2!", "=1 +a@2 +b@2 =2");
        check("reset +a@1 synced@1 -a@2 -a@2 +b@2!", "+a@1 =1 -a@2 +b@2 =2");
    }

    #[test]
    fn a_later_snapshot_is_converted_to_changes() {
        check("reset +a@1 +b@2 +c@3 synced@3 reset +a@1 +c@8 synced@9", "+a@1 +b@2 +c@3 =3 +c@8 -b@9 =9");
        // The project was recreated, so its configs are delivered as new.
        check("reset +a@5 synced@5 reset +a@4 synced@9", "+a@5 =5 +a@4 =9");
    }

    #[test]
    fn equal_revisions_of_another_cluster_are_other_documents() {
        check("reset +a@1 +b@2 synced@5 other reset +a@1 synced@3", "+a@1 +b@2 =5 +a@1 -b@3 =3");
    }

    #[test]
    fn an_interrupted_snapshot_deletes_nothing() {
        check("reset +a@1 +b@2 synced@3 reset +a@1 reset +a@1 +b@2 synced@4", "+a@1 +b@2 =3 =4");
    }
}
