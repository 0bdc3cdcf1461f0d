//! Successful responses.

use crate::error::Error;
use guardian_api::ImpactBody;
use reqwest::Response;
use reqwest::header::{ETAG, HeaderMap};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::fmt;
use std::time::Duration;

/// A successful response.
pub struct ApiResponse {
    /// The HTTP status: 200 to 299, or 304.
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl ApiResponse {
    pub(crate) async fn read(response: Response) -> Result<Self, reqwest::Error> {
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        Ok(Self { status, headers, body: response.bytes().await?.into() })
    }

    /// A header; `None` if it is absent or not text.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The version of the config or schema in the response, from its entity tag.
    pub fn version(&self) -> Option<u64> {
        self.header(ETAG.as_str())?.trim_matches('"').parse().ok()
    }

    /// Deserializes the JSON body. A response without a body counts as an empty object.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, Error> {
        let invalid = |error: serde_json::Error| Error::InvalidAnswer {
            status: self.status,
            detail: error.to_string(),
        };
        let body: &[u8] = if self.status == 204 { b"{}" } else { &self.body };
        serde_json::from_slice(body).map_err(invalid)
    }

    /// What the change of a dry run reaches, and what the policies there demand. `None` for other responses.
    pub fn impact(&self) -> Result<Option<ImpactBody>, Error> {
        #[derive(Deserialize)]
        struct Members {
            impact: Option<ImpactBody>,
        }
        Ok(self.json::<Members>()?.impact)
    }
}

/// Leaves out the body, which may have secret values.
impl fmt::Debug for ApiResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ApiResponse")
            .field("status", &self.status)
            .field("headers", &self.headers)
            .finish_non_exhaustive()
    }
}

/// A successful response whose body is streamed in chunks.
#[derive(Debug)]
pub struct Download {
    pub(crate) response: Response,
    /// The timeout of the call.
    pub(crate) timeout: Duration,
}

impl Download {
    /// A header; `None` if it is absent or not text.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.response.headers().get(name)?.to_str().ok()
    }

    /// The next chunk; `None` at the end. There is no time limit, and the call is not retried if this fails.
    ///
    /// The end does not prove that the body is complete: a proxy may end a cut-off body like a whole one.
    pub async fn chunk(&mut self) -> Result<Option<Vec<u8>>, Error> {
        let status = self.response.status().as_u16();
        let cut = |error: reqwest::Error| Error::InvalidAnswer {
            status,
            detail: format!("the response was cut off: {}", error.without_url()),
        };
        let chunk = self.response.chunk().await.map_err(cut)?;
        Ok(chunk.map(Into::into))
    }

    /// As [`Self::chunk`], but fails if nothing arrives within the timeout of the call.
    pub async fn chunk_in_time(&mut self) -> Result<Option<Vec<u8>>, Error> {
        let status = self.response.status().as_u16();
        let limit = self.timeout;
        tokio::time::timeout(limit, self.chunk()).await.unwrap_or_else(|_elapsed| {
            let detail = format!("the response was cut off: nothing has arrived for {limit:?}");
            Err(Error::InvalidAnswer { status, detail })
        })
    }
}
