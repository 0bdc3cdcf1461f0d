//! Lists that are read page by page.

use crate::call::Call;
use crate::error::Error;
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt as _};
use guardian_api::List;
use serde::de::DeserializeOwned;
use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};

/// The largest `page_size` of a list. This size reads a list in the fewest requests.
pub const PAGE_SIZE_MAX: u16 = 1000;

/// The items of a list. A page is read when its first item is needed. All pages have the same revision.
pub struct Pages<T>(BoxStream<'static, Result<T, Error>>);

impl<T: DeserializeOwned + Send + 'static> Pages<T> {
    pub(crate) fn new(call: Call) -> Self {
        let pages = stream::try_unfold(Some(String::new()), move |token| {
            let call = call.clone();
            async move {
                let Some(token) = token else { return Ok::<_, Error>(None) };
                let call = if token.is_empty() { call } else { call.query("page_token", token) };
                let List { items, next_page_token } = call.json::<List<T>>().await?;
                let next = (!next_page_token.is_empty()).then_some(next_page_token);
                Ok(Some((items, next)))
            }
        });
        let items = pages.flat_map(|page| match page {
            Ok(items) => stream::iter(items).map(Ok).boxed(),
            Err(error) => stream::iter([Err(error)]).boxed(),
        });
        Self(items.boxed())
    }

    /// Reads the whole list.
    pub async fn all(mut self) -> Result<Vec<T>, Error> {
        let mut items = Vec::new();
        while let Some(item) = self.0.next().await {
            items.push(item?);
        }
        Ok(items)
    }
}

impl<T> Stream for Pages<T> {
    type Item = Result<T, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll_next_unpin(context)
    }
}

impl<T> fmt::Debug for Pages<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Pages")
    }
}
