//! Log entries, as appended to the log on disk and sent to followers.

use openraft::EntryPayload;

use super::{DecodeError, proto, required};
use crate::type_config::{LogEntry, Payload};

impl From<LogEntry> for proto::Entry {
    fn from(entry: LogEntry) -> Self {
        let mut trace_parent = String::new();
        let payload = match entry.payload {
            EntryPayload::Blank => proto::entry::Payload::Blank(proto::Blank {}),
            EntryPayload::Membership(m) => proto::entry::Payload::Membership((&m).into()),
            EntryPayload::Normal(payload) => {
                trace_parent = payload.trace_parent;
                proto::entry::Payload::Command(payload.command)
            }
        };
        Self { log_id: Some((&entry.log_id).into()), payload: Some(payload), trace_parent }
    }
}

// `TryFrom` cannot be used: for openraft's generic entry type, it would conflict with the blanket implementation in
// `core`.
impl proto::Entry {
    /// Converts to openraft's entry.
    pub fn into_entry(self) -> Result<LogEntry, DecodeError> {
        let log_id = required(self.log_id, "Entry.log_id")?.into();
        let payload = match required(self.payload, "Entry.payload")? {
            proto::entry::Payload::Blank(proto::Blank {}) => EntryPayload::Blank,
            proto::entry::Payload::Membership(m) => EntryPayload::Membership(m.try_into()?),
            proto::entry::Payload::Command(command) => {
                EntryPayload::Normal(Payload { command, trace_parent: self.trace_parent })
            }
        };
        Ok(LogEntry { log_id, payload })
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use openraft::vote::RaftLeaderId as _;
    use prost::Message as _;

    use super::*;
    use crate::type_config::{LeaderId, LogId};

    fn check(payload: EntryPayload<Payload, crate::type_config::RaftMembership>) {
        let entry = LogEntry { log_id: LogId::new(LeaderId::new(3, 2), 17), payload };
        let bytes = proto::Entry::from(entry.clone()).encode_to_vec();
        let back = proto::Entry::decode(bytes.as_slice()).expect("our own encoding");
        assert_eq!(back.into_entry().expect("our own entry"), entry);
    }

    #[test]
    fn a_blank_entry_round_trips() {
        check(EntryPayload::Blank);
    }

    #[test]
    fn an_empty_command_is_not_a_blank_entry() {
        check(EntryPayload::Normal(Payload::default()));
    }

    #[test]
    fn the_trace_context_of_a_command_round_trips() {
        let trace_parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".to_owned();
        check(EntryPayload::Normal(Payload { command: Bytes::from_static(b"a"), trace_parent }));
    }

    #[test]
    fn an_entry_without_payload_is_refused() {
        let entry = proto::Entry { log_id: Some(proto::LogId::default()), ..proto::Entry::default() };
        assert!(matches!(entry.into_entry(), Err(DecodeError::Missing("Entry.payload"))));
    }
}
