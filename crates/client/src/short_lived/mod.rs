//! Short-lived tokens, which the client gets and replaces by itself: for an enrolled host, or under a trust rule.

mod folder;
mod github;
mod join_token;
mod post;
#[cfg(test)]
mod tests;

pub use folder::EnrolmentFolder;
pub use github::GitHubJob;
pub use join_token::JoinToken;

use crate::error::Error;
use crate::nodes::Nodes;
use crate::private_file;
use guardian_api::{
    Code, EnrolledInstanceBody, InstanceAssertionBody, ProblemBody, Secret, ShortLivedTokenBody,
    TokenExchangeBody, operations,
};
use post::post;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// After a failure, the next request for a token waits for this time, unless the proof has changed.
const FAILURE_PAUSE: Duration = Duration::from_secs(10);

/// The source of short-lived tokens. A token is replaced after two thirds of its lifetime, and when it is refused. A
/// clone shares the token.
#[derive(Clone, Debug)]
pub struct ShortLivedCredential {
    proof: Arc<Proof>,
    held: Arc<Mutex<HeldToken>>,
}

/// What the client shows to get a token.
#[derive(Debug)]
enum Proof {
    /// The key in the folder. With the file of a join token and an id, the key is enrolled when needed.
    Key {
        folder: EnrolmentFolder,
        join: Option<(PathBuf, String)>,
    },
    Foreign {
        project: String,
        rule: String,
        token: ForeignToken,
    },
}

#[derive(Debug)]
enum ForeignToken {
    File(PathBuf),
    Text(Secret),
    GitHub(GitHubJob),
}

#[derive(Debug, Default)]
struct HeldToken {
    /// The token, when it is due for replacement, and when it expires.
    token: Option<(Secret, Instant, Instant)>,
    refusal: Option<TokenRefusal>,
}

/// The last refusal. It is repeated without a request, because refusals count towards a limit of the address.
#[derive(Debug)]
struct TokenRefusal {
    problem: Box<ProblemBody>,
    /// The join token or the foreign token at that time.
    input: Option<Secret>,
    at: Instant,
}

impl ShortLivedCredential {
    /// The folder with the key of an enrolled host; `None` for the exchange of a foreign token.
    pub fn enrolment_folder(&self) -> Option<&EnrolmentFolder> {
        match &*self.proof {
            Proof::Key { folder, .. } => Some(folder),
            Proof::Foreign { .. } => None,
        }
    }

    /// For a host that is enrolled in this folder.
    pub fn enrolled(folder: EnrolmentFolder) -> Self {
        Self::new(Proof::Key { folder, join: None })
    }

    /// As [`Self::enrolled`], but the first call enrols the host under the id `instance`, with the join token in a file.
    /// The file is not needed afterwards. A host that was deregistered enrols again only with another token.
    pub fn joining(
        folder: EnrolmentFolder,
        join_token_file: impl Into<PathBuf>,
        instance: impl Into<String>,
    ) -> Self {
        Self::new(Proof::Key { folder, join: Some((join_token_file.into(), instance.into())) })
    }

    /// Exchanges the token of a CI job under a trust rule of the project.
    pub fn exchanging(project: impl Into<String>, rule: impl Into<String>, token: impl Into<Secret>) -> Self {
        Self::new(Proof::Foreign {
            project: project.into(),
            rule: rule.into(),
            token: ForeignToken::Text(token.into()),
        })
    }

    /// As [`Self::exchanging`], for a token in a file, such as that of a pod's service account. The file is read for
    /// each exchange.
    pub fn exchanging_file(
        project: impl Into<String>,
        rule: impl Into<String>,
        file: impl Into<PathBuf>,
    ) -> Self {
        Self::new(Proof::Foreign {
            project: project.into(),
            rule: rule.into(),
            token: ForeignToken::File(file.into()),
        })
    }

    /// As [`Self::exchanging`], with a new token of the job for each exchange.
    pub fn exchanging_github(project: impl Into<String>, rule: impl Into<String>, job: GitHubJob) -> Self {
        Self::new(Proof::Foreign {
            project: project.into(),
            rule: rule.into(),
            token: ForeignToken::GitHub(job),
        })
    }

    fn new(proof: Proof) -> Self {
        Self { proof: Arc::new(proof), held: Arc::default() }
    }

    /// The certificate authorities (PEM) that the join token pins, if any. A token that is not spent yet comes first.
    pub(crate) fn pinned_ca(&self) -> Result<Option<String>, Error> {
        let Proof::Key { folder, join } = &*self.proof else { return Ok(None) };
        let token = join.as_ref().map(|(file, _)| folder.unspent_token(file)).transpose()?.flatten();
        token.map_or_else(|| folder.pinned_ca(), |token| Ok(token.pinned_ca()))
    }

    /// A valid token other than `refused`. While no node issues a new one, the old one serves until it expires.
    pub(crate) async fn token(&self, nodes: &Nodes, refused: Option<&Secret>) -> Result<Secret, Error> {
        let mut held = self.held.lock().await;
        let started = Instant::now();
        held.token.take_if(|(token, _, expiry)| Some(&*token) == refused || *expiry <= started);
        if let Some((token, _, _)) = held.token.as_ref().filter(|(_, due, _)| started < *due) {
            return Ok(token.clone());
        }
        match (self.fetch(nodes, &mut held.refusal).await, &mut held.token) {
            (Ok(new), slot) => {
                let lifetime = Duration::from_secs(new.expires_in.min(u32::MAX.into()));
                *slot = Some((new.access_token.clone(), started + lifetime * 2 / 3, started + lifetime));
                Ok(new.access_token)
            }
            (Err(_), Some((token, due, _))) => {
                *due = Instant::now() + FAILURE_PAUSE;
                Ok(token.clone())
            }
            (Err(error), None) => Err(error),
        }
    }

    /// As [`Self::token`], but does not wait for another request, whose node may hang. It enrols no host, and does not
    /// keep a new token.
    pub(crate) async fn token_without_waiting(&self, nodes: &Nodes) -> Result<Secret, Error> {
        let held = self.held.try_lock().ok().and_then(|held| held.token.clone());
        if let Some((token, ..)) = held.filter(|(_, _, expiry)| Instant::now() < *expiry) {
            return Ok(token);
        }

        let input = match &*self.proof {
            Proof::Key { .. } => None,
            Proof::Foreign { .. } => self.proof.input()?,
        };
        Ok(self.proof.present(nodes, input).await?.access_token)
    }

    async fn fetch(
        &self,
        nodes: &Nodes,
        last: &mut Option<TokenRefusal>,
    ) -> Result<ShortLivedTokenBody, Error> {
        let input = self.proof.input()?;
        if let Some(refusal) = last.as_ref().filter(|refusal| refusal.input == input) {
            let error = Error::Refused(refusal.problem.clone());
            // Each reuse would raise the alert again.
            if error.code() == Some(Code::JoinTokenSpent) || refusal.at.elapsed() < FAILURE_PAUSE {
                return Err(error);
            }
        }
        let fetched = self.proof.present(nodes, input.clone()).await;
        *last = match &fetched {
            Err(error @ Error::Refused(problem)) if !error.is_temporary() => {
                Some(TokenRefusal { problem: problem.clone(), input, at: Instant::now() })
            }
            _ => None,
        };
        fetched
    }
}

impl Proof {
    /// The foreign token that was given, or a join token that this host has not spent.
    fn input(&self) -> Result<Option<Secret>, Error> {
        match self {
            Self::Key { join: None, .. } | Self::Foreign { token: ForeignToken::GitHub(_), .. } => Ok(None),
            Self::Key { folder, join: Some((file, _)) } => {
                Ok(folder.unspent_token(file)?.map(JoinToken::into_secret))
            }
            Self::Foreign { token: ForeignToken::File(file), .. } => read_token(file).map(Some),
            Self::Foreign { token: ForeignToken::Text(text), .. } => Ok(Some(text.clone())),
        }
    }

    async fn present(&self, nodes: &Nodes, input: Option<Secret>) -> Result<ShortLivedTokenBody, Error> {
        let (folder, join) = match self {
            Self::Key { folder, join } => (folder, join),
            Self::Foreign { project, rule, token } => {
                let token = match token {
                    ForeignToken::GitHub(job) => Box::pin(job.token()).await?,
                    ForeignToken::File(_) | ForeignToken::Text(_) => input.unwrap_or_else(|| "".into()),
                };
                let body = TokenExchangeBody::new(project, rule, token);
                return post(nodes, operations::exchange_token(&body)).await;
            }
        };
        let prove = async || {
            post(nodes, operations::create_instance_token(&InstanceAssertionBody::new(folder.assertion()?)))
                .await
        };
        let Some((token, (_, instance))) = input.zip(join.as_ref()) else { return prove().await };
        if folder.enrolment()?.is_some() {
            match prove().await {
                Err(error) if error.code() == Some(Code::Unauthenticated) => {}
                proved => return proved,
            }
        }
        let token = JoinToken::parse(token.expose())?;
        let enrolled: EnrolledInstanceBody =
            post(nodes, operations::enrol_instance(&folder.request(&token, instance)?)).await?;
        folder.store(&token, enrolled)?;
        prove().await
    }
}

fn read_token(file: &Path) -> Result<Secret, Error> {
    let text = user_files::fs::read_to_string(file).map_err(|source| private_file::error(file, source))?;
    if text.trim().is_empty() {
        return Err(private_file::error(file, io::Error::other("it is empty")));
    }
    Ok(text.trim().into())
}
