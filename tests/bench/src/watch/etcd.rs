//! etcd's watch: one stream on a connection of its own.

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use tokio::net::TcpStream;

use super::value::{KEY, number};
use crate::wire::GrpcConnection;

const WATCH: &str = "/etcdserverpb.Watch/Watch";

#[derive(Clone, PartialEq, prost::Message)]
struct WatchRequest {
    #[prost(message, optional, tag = "1")]
    create: Option<WatchCreate>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct WatchCreate {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
}

#[derive(Clone, PartialEq, prost::Message)]
struct WatchResponse {
    #[prost(bool, tag = "3")]
    created: bool,
    #[prost(message, repeated, tag = "11")]
    events: Vec<Event>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct Event {
    #[prost(message, optional, tag = "2")]
    kv: Option<Value>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct Value {
    #[prost(bytes = "bytes", tag = "5")]
    value: Bytes,
}

pub struct EtcdWatch(GrpcConnection);

impl EtcdWatch {
    pub async fn open(stream: TcpStream) -> Result<Self> {
        let mut connection = GrpcConnection::new(stream)?;
        let create = WatchRequest { create: Some(WatchCreate { key: Bytes::from_static(KEY.as_bytes()) }) };
        let first: WatchResponse = connection.streaming(WATCH, &create).await?;
        ensure!(first.created, "the watch was not created");
        Ok(Self(connection))
    }

    /// Waits for the next change, and returns its number.
    pub async fn next(&mut self) -> Result<u64> {
        let WatchResponse { events, .. } = self.0.message().await?;
        let [event] = &events[..] else { bail!("{} events for one change", events.len()) };
        number(&event.kv.as_ref().context("an event without a value")?.value)
    }
}
