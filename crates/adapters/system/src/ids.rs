//! Identifiers that need no coordination between nodes: version 7 UUIDs (RFC 9562), which sort by time.

use crate::SystemClock;
use application::ports::{Clock as _, IdGenerator};
use domain::{ApiKeyId, RequestId, SessionId, UserId};
use std::cell::RefCell;
use uuid::{Builder, Uuid};

/// The number of request ids for which one system call gets the random bytes.
const PARTS_AT_ONCE: usize = 64;

/// Generates identifiers from the time and the operating system's random numbers.
#[derive(Clone, Copy, Debug, Default)]
pub struct RandomIds;

impl IdGenerator for RandomIds {
    fn request_id(&self) -> RequestId {
        let now_ms = SystemClock.now().0.unsigned_abs();
        let id = Builder::from_unix_timestamp_millis(now_ms, &random_part()).into_uuid();
        RequestId::parse(id.simple().encode_lower(&mut Uuid::encode_buffer()))
            .expect("32 hexadecimal digits are a request id")
    }

    fn api_key_id(&self) -> ApiKeyId {
        ApiKeyId::parse(&format!("ak-{}", simple())).expect("\"ak-\" and 32 hexadecimal digits are an id")
    }

    fn user_id(&self) -> UserId {
        UserId::parse(&simple()).expect("32 hexadecimal digits are an id")
    }

    fn session_id(&self) -> SessionId {
        SessionId::parse(&simple()).expect("32 hexadecimal digits are an id")
    }
}

fn random_part() -> [u8; 10] {
    thread_local! {
        static UNUSED: RefCell<Vec<[u8; 10]>> = const { RefCell::new(Vec::new()) };
    }
    UNUSED.with_borrow_mut(|parts| {
        if parts.is_empty() {
            parts.resize(PARTS_AT_ONCE, [0; 10]);
            getrandom::fill(parts.as_flattened_mut()).expect("the operating system gives random bytes");
        }
        parts.pop().expect("the list was filled")
    })
}

/// 32 lower-case hexadecimal digits.
fn simple() -> String {
    #[expect(clippy::disallowed_methods, reason = "only this adapter may generate ids")]
    let id = Uuid::now_v7();
    id.simple().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn ids_are_well_formed_and_unique() {
        let requests: BTreeSet<RequestId> = (0..10_000).map(|_| RandomIds.request_id()).collect();
        let keys: BTreeSet<ApiKeyId> = (0..10_000).map(|_| RandomIds.api_key_id()).collect();
        assert_eq!((requests.len(), keys.len()), (10_000, 10_000));
        assert!(keys.iter().all(|id| id.as_str().starts_with("ak-") && id.as_str().len() == 35));
        assert!(requests.iter().all(|id| id.as_str().len() == 32));
    }
}
