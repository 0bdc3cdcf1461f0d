//! The clients against hyper's HTTP/2 server, and against responses that arrive byte by byte.

use anyhow::Result;
use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;

use super::{GrpcConnection, HttpConnection};
use crate::cluster::dial;

#[tokio::test]
async fn http_responses_may_arrive_in_pieces() -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut client = HttpConnection::open(&listener.local_addr()?.to_string(), Some("server:")).await?;
    let (mut server, _) = listener.accept().await?;
    server.set_nodelay(true)?;
    tokio::spawn(async move {
        let responses = "HTTP/1.1 200 OK\r\nServer: a\r\nContent-Length: 2\r\n\r\nb\n\
            HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nc\r\n2\r\nde\r\n0\r\n\r\n\
            HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nshort";
        for byte in responses.bytes() {
            server.write_u8(byte).await?;
            tokio::task::yield_now().await;
        }
        anyhow::Ok(())
    });
    assert_eq!(client.exchange(b"", 200).await?, b"b\n");
    assert_eq!(client.header(), "a");
    assert_eq!(client.exchange(b"", 200).await?, b"cde");
    assert_eq!(client.header(), "");
    assert!(client.exchange(b"", 200).await.is_err());
    Ok(())
}

async fn echo(request: Request<Incoming>) -> Result<Response<Full<Bytes>>> {
    let is_known = request.uri().path() == "/echo";
    let body = request.into_body().collect().await?.to_bytes();
    Ok(Response::new(Full::new(if is_known { body } else { Bytes::new() })))
}

#[tokio::test]
async fn a_grpc_call_gives_its_own_message_or_fails() -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut client = GrpcConnection::new(dial(&listener.local_addr()?.to_string()).await?)?;
    let (stream, _) = listener.accept().await?;
    stream.set_nodelay(true)?;
    let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
    tokio::spawn(server.serve_connection(TokioIo::new(stream), service_fn(echo)));
    // Together, the responses exceed the default window of 64 KiB.
    for number in 0..300 {
        let text = format!("{number:0500}");
        let is_known = number % 5 > 1;
        let answer = client.unary::<String>(if is_known { "/echo" } else { "/other" }, &text).await;
        assert_eq!(answer.ok(), is_known.then_some(text));
    }
    Ok(())
}
