//! etcd through its v3 gRPC API: `Put` and `Range` on one HTTP/2 connection for each client.
//!
//! The messages are those of etcd's `rpc.proto` and `kv.proto`, cut down to the fields in use (unknown
//! fields are skipped). [`EtcdLoadClient`] sends the requests of the comparison. [`EtcdClient`] is tonic's
//! client, for messages of any size.

use std::pin::Pin;
use std::task::{Context as TaskContext, Poll};

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use http::uri::PathAndQuery;
use hyper::body::Incoming;
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tonic::body::Body;
use tonic::client::Grpc;
use tonic::codegen::Service;
use tonic_prost::ProstCodec;

use crate::cluster::{Client, Cluster, Operation, authorities, dial};
use crate::document::{Document, key_name, rename_key};
use crate::wire::GrpcConnection;

pub const PUT: &str = "/etcdserverpb.KV/Put";
pub const RANGE: &str = "/etcdserverpb.KV/Range";
const STATUS: &str = "/etcdserverpb.Maintenance/Status";

#[derive(Clone, PartialEq, prost::Message)]
pub struct PutRequest {
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    pub value: Bytes,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct RangeRequest {
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    #[prost(bool, tag = "7")]
    pub serializable: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
struct StatusRequest {}

#[derive(Clone, PartialEq, prost::Message)]
pub struct Header {
    #[prost(uint64, tag = "2")]
    pub member_id: u64,
    #[prost(int64, tag = "3")]
    pub revision: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct PutResponse {
    #[prost(message, optional, tag = "1")]
    pub header: Option<Header>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct RangeResponse {
    #[prost(message, optional, tag = "1")]
    pub header: Option<Header>,
    #[prost(message, repeated, tag = "2")]
    pub kvs: Vec<KeyValue>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct KeyValue {
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    #[prost(int64, tag = "3")]
    pub mod_revision: i64,
    #[prost(bytes = "bytes", tag = "5")]
    pub value: Bytes,
}

#[derive(Clone, PartialEq, prost::Message)]
struct StatusResponse {
    #[prost(message, optional, tag = "1")]
    header: Option<Header>,
    #[prost(string, tag = "2")]
    version: String,
    #[prost(uint64, tag = "4")]
    leader: u64,
}

/// Three etcd nodes.
#[derive(Debug)]
pub struct Etcd {
    authorities: Vec<String>,
    pids: Vec<u32>,
}

impl Etcd {
    pub fn new(urls: &[String], pids: Vec<u32>) -> Result<Self> {
        ensure!(!urls.is_empty(), "--etcd needs the URLs of the nodes");
        Ok(Self { authorities: authorities(urls)?, pids })
    }

    /// The `host:port` of a node.
    pub fn authority(&self, node: usize) -> &str {
        &self.authorities[node]
    }

    pub async fn connect(&self, node: usize) -> Result<EtcdClient> {
        let authority = self.authority(node);
        let io = TokioIo::new(dial(authority).await?);
        let (send, connection) = handshake(TokioExecutor::new(), io).await?;
        tokio::spawn(connection);
        let origin = format!("http://{authority}").parse()?;
        Ok(EtcdClient { grpc: Grpc::with_origin(Connection(send), origin) })
    }

    /// The version of the first node.
    pub async fn version(&self) -> Result<String> {
        Ok(self.status(0).await?.version)
    }

    async fn status(&self, node: usize) -> Result<StatusResponse> {
        self.connect(node).await?.unary(STATUS, StatusRequest {}).await
    }
}

impl Cluster for Etcd {
    type Client = EtcdLoadClient;

    fn pids(&self) -> &[u32] {
        &self.pids
    }

    fn nodes(&self) -> usize {
        self.authorities.len()
    }

    async fn load_client(&self, node: usize) -> Result<EtcdLoadClient> {
        Ok(EtcdLoadClient {
            connection: GrpcConnection::new(dial(self.authority(node)).await?)?,
            key: format!("bench/{}", key_name(0)).into_bytes(),
            document: Document::new("", ""),
            revision: 0,
        })
    }

    async fn check_ready(&self, node: usize) -> Result<()> {
        let request = RangeRequest { key: Bytes::from_static(b"bench"), serializable: false };
        let _: RangeResponse = self.connect(node).await?.unary(RANGE, request).await?;
        Ok(())
    }

    async fn leads(&self, node: usize) -> Result<bool> {
        let status = self.status(node).await?;
        Ok(status.header.is_some_and(|header| header.member_id == status.leader))
    }
}

/// One connection to one etcd node.
pub struct EtcdClient {
    pub grpc: Grpc<Connection>,
}

impl EtcdClient {
    /// One call and its response.
    pub async fn unary<Q, A>(&mut self, path: &'static str, request: Q) -> Result<A>
    where
        Q: prost::Message + Send + Sync + 'static,
        A: prost::Message + Default + Send + Sync + 'static,
    {
        self.grpc.ready().await?;
        let path = PathAndQuery::from_static(path);
        let answer = self.grpc.unary(tonic::Request::new(request), path, ProstCodec::default()).await?;
        Ok(answer.into_inner())
    }

    /// Puts a value under any key.
    pub async fn put_any(&mut self, key: &str, value: String) -> Result<()> {
        let request = PutRequest { key: Bytes::copy_from_slice(key.as_bytes()), value: value.into() };
        let _: PutResponse = self.unary(PUT, request).await?;
        Ok(())
    }
}

/// One connection for the measured requests.
pub struct EtcdLoadClient {
    connection: GrpcConnection,
    key: Vec<u8>,
    document: Document,
    /// The revision of this client's last write: the next must be higher.
    revision: i64,
}

impl EtcdLoadClient {
    fn key(&mut self, key: usize) -> Bytes {
        rename_key(&mut self.key, key);
        Bytes::copy_from_slice(&self.key)
    }

    async fn put(&mut self, key: usize, sequence: u64) -> Result<()> {
        let value = Bytes::copy_from_slice(self.document.fill(key, sequence));
        let request = PutRequest { key: self.key(key), value };
        let answer: PutResponse = self.connection.unary(PUT, &request).await?;
        let revision = answer.header.context("a Put response without a header")?.revision;
        ensure!(
            revision > self.revision,
            "revision {revision} does not exceed the previous one, {}",
            self.revision
        );
        self.revision = revision;
        Ok(())
    }

    async fn range(&mut self, key: usize, serializable: bool) -> Result<()> {
        let request = RangeRequest { key: self.key(key), serializable };
        let answer: RangeResponse = self.connection.unary(RANGE, &request).await?;
        let [found] = &answer.kvs[..] else { anyhow::bail!("{} values", answer.kvs.len()) };
        self.document.check(key, &found.value)
    }
}

impl Client for EtcdLoadClient {
    async fn call(&mut self, operation: Operation, key: usize, sequence: u64) -> Result<()> {
        match operation {
            Operation::Create | Operation::Write => self.put(key, sequence).await,
            Operation::LinearizableRead => self.range(key, false).await,
            Operation::StaleRead => self.range(key, true).await,
        }
    }
}

/// hyper's HTTP/2 connection in the form that tonic's client takes.
pub struct Connection(SendRequest<Body>);

impl Service<http::Request<Body>> for Connection {
    type Response = http::Response<Incoming>;
    type Error = hyper::Error;
    type Future = Pin<Box<dyn Future<Output = hyper::Result<Self::Response>> + Send>>;

    fn poll_ready(&mut self, context: &mut TaskContext<'_>) -> Poll<hyper::Result<()>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        Box::pin(self.0.send_request(request))
    }
}
