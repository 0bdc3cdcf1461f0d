//! etcd's watch: one stream on a connection of its own.

use anyhow::{Context, Result, ensure};
use bytes::Bytes;

use crate::etcd::KeyValue;
use crate::wire::GrpcConnection;

const WATCH: &str = "/etcdserverpb.Watch/Watch";

#[derive(Clone, PartialEq, prost::Message)]
struct WatchRequest {
    #[prost(message, optional, tag = "1")]
    create: Option<KeyRange>,
}

/// The keys of a watch. Without a revision, it is also the request that reads them.
#[derive(Clone, PartialEq, prost::Message)]
pub struct KeyRange {
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The first key after the range; empty for one key.
    #[prost(bytes = "bytes", tag = "2")]
    pub end: Bytes,
    /// The first watched revision; 0 for the next one.
    #[prost(int64, tag = "3")]
    pub start_revision: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
struct WatchResponse {
    #[prost(bool, tag = "3")]
    created: bool,
    #[prost(bool, tag = "4")]
    canceled: bool,
    #[prost(message, repeated, tag = "11")]
    events: Vec<Event>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct Event {
    #[prost(message, optional, tag = "2")]
    kv: Option<KeyValue>,
}

pub struct EtcdWatch(GrpcConnection);

impl EtcdWatch {
    pub async fn open(mut connection: GrpcConnection, keys: KeyRange) -> Result<Self> {
        let first: WatchResponse = connection.streaming(WATCH, &WatchRequest { create: Some(keys) }).await?;
        ensure!(first.created && !first.canceled, "the watch was not created");
        Ok(Self(connection))
    }

    /// Waits for the next changes.
    pub async fn next(&mut self) -> Result<Vec<KeyValue>> {
        let WatchResponse { events, canceled, .. } = self.0.message().await?;
        ensure!(!canceled, "the watch was canceled");
        events.into_iter().map(|event| event.kv.context("an event without a value")).collect()
    }
}
