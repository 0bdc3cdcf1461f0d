//! The credential with which the client authenticates.

use crate::error::Error;
use crate::nodes::Nodes;
use crate::private_file;
use crate::session::SessionFile;
use crate::short_lived::ShortLivedCredential;
use guardian_api::Secret;
use std::path::PathBuf;
use user_files::fs;

/// The credential with which the client authenticates.
#[derive(Debug, Default)]
#[non_exhaustive]
pub enum Credential {
    /// No credential, for operations that need none.
    #[default]
    None,
    ApiKey(Secret),
    /// An API key in a file. The file is read for each call, so that the key can be replaced.
    ApiKeyFile(PathBuf),
    /// A user who has signed in.
    Session(SessionFile),
    /// An enrolled host, or a pod or a job under a trust rule.
    ShortLived(ShortLivedCredential),
}

impl Credential {
    /// The token for the next request.
    pub(crate) async fn token(&self, nodes: &Nodes) -> Result<Option<Secret>, Error> {
        Ok(match self {
            Self::None => None,
            Self::ApiKey(key) => Some(key.clone()),
            Self::ApiKeyFile(path) => {
                let text = fs::read_to_string(path).map_err(|source| private_file::error(path, source))?;
                Some(text.trim().into())
            }
            Self::Session(session) => Some(session.access_token(nodes).await?),
            Self::ShortLived(source) => Some(Box::pin(source.token(nodes, None)).await?),
        })
    }

    /// The present API key, if it is from a file that can be read and is not empty.
    pub(crate) fn key_in_file(&self) -> Option<Secret> {
        let Self::ApiKeyFile(path) = self else { return None };
        Some(fs::read_to_string(path).ok()?.trim()).filter(|key| !key.is_empty()).map(Into::into)
    }

    /// Replaces a token that was refused. Returns false if no other token is available.
    pub(crate) async fn renew(&self, nodes: &Nodes, refused: &Secret) -> Result<bool, Error> {
        match self {
            Self::Session(session) => session.renew(nodes, refused).await.map(|_| true),
            Self::ShortLived(source) => Box::pin(source.token(nodes, Some(refused))).await.map(|_| true),
            Self::ApiKeyFile(_) => Ok(self.token(nodes).await?.is_some_and(|key| key != *refused)),
            Self::None | Self::ApiKey(_) => Ok(false),
        }
    }
}
