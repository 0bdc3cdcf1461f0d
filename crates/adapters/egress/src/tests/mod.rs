//! Tests of the adapter on a network in memory: a refused or a public address is only ever recorded, never dialled.

mod exchange;
mod guard;
mod reading;
mod transit;

use crate::dialer::{DialedStream, Dialer};
use crate::{GuardedEgress, IpRange};
use application::ports::{Egress as _, EgressError, OutgoingMessage};
use async_trait::async_trait;
use domain::{Timestamp, WebhookSecret};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio_rustls::TlsAcceptor;

const BODY: &str = r#"{"text":"grüß"}"#;
const NO_CONTENT: &str = "HTTP/1.1 204 No Content\r\n\r\n";
/// An address that accepts no connection and refuses none.
const SILENT: &str = "11.0.0.98";
/// An address that refuses connections.
const CLOSED: &str = "11.0.0.99";

/// A name server and endpoints.
#[derive(Default)]
struct MemoryDialer {
    /// The answers to successive lookups. After the last, the name server is silent.
    answers: Mutex<VecDeque<Vec<IpAddr>>>,
    /// What an endpoint writes after a request. It then keeps the connection open, unless `closes`.
    response: String,
    closes: bool,
    tls: Option<TlsAcceptor>,
    dialled: Mutex<Vec<String>>,
    requests: Arc<Mutex<Vec<String>>>,
}

impl MemoryDialer {
    fn new(answers: &[&[&str]], response: &str) -> Self {
        let parse = |answer: &&[&str]| answer.iter().map(|text| text.parse().expect(text)).collect();
        Self {
            answers: Mutex::new(answers.iter().map(parse).collect()),
            response: response.to_owned(),
            ..Self::default()
        }
    }

    fn egress(self, allowed: &[&str]) -> (GuardedEgress, Arc<Self>) {
        let dialer = Arc::new(self);
        let allowed = allowed.iter().map(|text| IpRange::parse(text).expect(text));
        (GuardedEgress::on(dialer.clone(), allowed.collect(), None), dialer)
    }

    fn dialled(&self) -> Vec<String> {
        self.dialled.lock().clone()
    }
}

#[async_trait]
impl Dialer for MemoryDialer {
    async fn resolve(&self, _: &str) -> io::Result<Vec<IpAddr>> {
        let answer = self.answers.lock().pop_front();
        match answer {
            Some(addresses) if addresses.is_empty() => Err(io::Error::other("no such name")),
            Some(addresses) => Ok(addresses),
            None => std::future::pending().await,
        }
    }

    async fn connect(&self, address: SocketAddr) -> io::Result<Box<dyn DialedStream>> {
        self.dialled.lock().push(address.to_string());
        match address.ip().to_string().as_str() {
            SILENT => std::future::pending().await,
            CLOSED => return Err(io::ErrorKind::ConnectionRefused.into()),
            _ => {}
        }
        let (near, far) = tokio::io::duplex(4096);
        let tls = self.tls.clone();
        let response = self.response.clone();
        let closes = self.closes;
        let requests = self.requests.clone();
        tokio::spawn(async move {
            let mut far: Box<dyn DialedStream> = match tls {
                Some(tls) => Box::new(tls.accept(far).await?),
                None => Box::new(far),
            };
            let request = read_request(&mut *far).await?;
            requests.lock().push(request);
            far.write_all(response.as_bytes()).await?;
            if !closes {
                far.read_u8().await?;
            }
            io::Result::Ok(())
        });
        Ok(Box::new(near))
    }
}

async fn read_request(stream: &mut dyn DialedStream) -> io::Result<String> {
    let mut request = Vec::new();
    while !request.ends_with(b"\r\n\r\n") {
        request.push(stream.read_u8().await?);
    }
    let head = String::from_utf8_lossy(&request).into_owned();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    stream.read_exact(&mut body).await?;
    Ok(head + &String::from_utf8_lossy(&body))
}

fn message() -> OutgoingMessage {
    let secrets = [
        "whsec_MTExMTExMTExMTExMTExMTExMTExMTExMTExMTExMTE=",
        "whsec_MjIyMjIyMjIyMjIyMjIyMjIyMjIyMjIyMjIyMjIyMjI=",
    ];
    OutgoingMessage {
        id: "msg_7_0".to_owned(),
        at: Timestamp(1_780_000_000_999),
        body: BODY.to_owned(),
        secrets: secrets.map(|text| WebhookSecret::new(text.to_owned())).into(),
        timeout: Duration::from_secs(15),
    }
}
