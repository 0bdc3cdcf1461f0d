//! The cache of the configs that state streams send. Each config is encoded once for all its readers.

use crate::convert::watch::watch_put;
use crate::problem::Problem;
use application::ProjectCache;
use bytes::Bytes;
use domain::{ConfigKey, ConfigRevision, Content, EnvironmentName, Revision};
use std::sync::Arc;

const PROJECT_BYTES_MAX: usize = 8 * 1024 * 1024;
const NODE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Size of an entry without its texts, in bytes.
const ENTRY_BYTES: usize = 640;

type PutKey = (Revision, EnvironmentName, ConfigKey);

/// The items of `put` that this node has sent recently, each with the config that it encodes.
#[derive(Default)]
pub(crate) struct EncodedPuts(
    ProjectCache<PutKey, (Arc<ConfigRevision>, Bytes), PROJECT_BYTES_MAX, NODE_BYTES_MAX>,
);

impl EncodedPuts {
    pub(crate) fn text(&self, config: &Arc<ConfigRevision>, content: &Content) -> Result<Bytes, Problem> {
        let encode = || serde_json::to_vec(&watch_put(config, content)).map_err(Problem::internal);
        // A text with plaintext is for one reader only.
        if content.is_revealed() {
            return Ok(encode()?.into());
        }

        let id = &config.id;
        let key = (config.revision, id.environment.clone(), id.key.clone());
        // The key only finds the entry. A candidate or an effective document can differ at the same revision.
        if let Some((_, text)) = self.0.get(&id.project, &key).filter(|(encoded, _)| encoded == config) {
            return Ok(text);
        }

        // The size counts twice, because the entry keeps both the document and its encoded form.
        let text = Bytes::from(encode()?.into_boxed_slice());
        self.0.keep(&id.project, key, (config.clone(), text.clone()), ENTRY_BYTES + 2 * text.len());
        Ok(text)
    }
}
