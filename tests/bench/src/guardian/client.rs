//! One connection to one Guardian node, for requests of any kind.

use anyhow::Result;
use bytes::Bytes;
use http::header::HeaderMap;
use http::{Method, Request, StatusCode, Uri};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::SendRequest;

use super::Headers;

/// A client with its own connection.
pub struct GuardianClient {
    connection: SendRequest<Full<Bytes>>,
    pub headers: Headers,
}

impl GuardianClient {
    pub(super) fn new(connection: SendRequest<Full<Bytes>>, headers: Headers) -> Self {
        Self { connection, headers }
    }

    /// Sends one request and reads the whole response.
    pub async fn send(
        &mut self,
        method: Method,
        uri: Uri,
        headers: HeaderMap,
        body: Bytes,
    ) -> Result<(StatusCode, Bytes)> {
        let mut request = Request::new(Full::new(body));
        *request.method_mut() = method;
        *request.uri_mut() = uri;
        *request.headers_mut() = headers;
        self.connection.ready().await?;
        let (head, body) = self.connection.send_request(request).await?.into_parts();
        Ok((head.status, body.collect().await?.to_bytes()))
    }

    pub async fn get(&mut self, uri: Uri) -> Result<(StatusCode, Bytes)> {
        self.send(Method::GET, uri, self.headers.read.clone(), Bytes::new()).await
    }

    /// Reads a response and passes each part on as it arrives.
    pub async fn stream(&mut self, uri: Uri, mut show: impl FnMut(&[u8])) -> Result<StatusCode> {
        let mut request = Request::new(Full::new(Bytes::new()));
        *request.uri_mut() = uri;
        *request.headers_mut() = self.headers.read.clone();
        self.connection.ready().await?;
        let (head, mut body) = self.connection.send_request(request).await?.into_parts();
        while let Some(frame) = body.frame().await {
            if let Some(data) = frame?.data_ref() {
                show(data);
            }
        }
        Ok(head.status)
    }
}
