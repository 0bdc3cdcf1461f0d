//! The way back from a candidate: the content that a `ConfigMap` had before. It is needed if the stable configs cannot
//! be used, and after a start without a node, so it is stored on disk before the candidate is written.

use super::content::ConfigMapContent;
use super::target::ConfigMapTarget;
use super::writer::{ConfigMapProblem, ConfigMapWriter};
use guardian_toolkit::follow::StateFolder;
use guardian_toolkit::output::note;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::spawn_blocking;

pub struct ConfigMapFallback {
    folder: Arc<StateFolder>,
    file: String,
    /// Present while the `ConfigMap` may have a candidate.
    content: Option<ConfigMapContent>,
    /// The digest of the last content with candidates.
    candidate: Option<String>,
    /// The change requests whose candidates this process may have left in the `ConfigMap`.
    written: BTreeSet<u64>,
}

impl ConfigMapFallback {
    /// Has content if the previous process ended during a candidate.
    pub fn recover(folder: Arc<StateFolder>, target: &ConfigMapTarget) -> Self {
        let file = format!("fallback.{:08x}", crc32fast::hash(target.path().as_bytes()));
        let stored = folder.read(&file).unwrap_or_else(|error| {
            note(&format!("{}: the content before the last candidate is lost: {error}", target.path()));
            None
        });
        let content = stored.map(|(content, _)| content);
        Self { folder, file, content, candidate: None, written: BTreeSet::new() }
    }

    pub fn written(&self) -> &BTreeSet<u64> {
        &self.written
    }

    /// Must succeed before `candidate` is written, which has the candidates of these change requests.
    pub async fn store(
        &mut self,
        writer: &mut ConfigMapWriter,
        candidate: &ConfigMapContent,
        requests: &BTreeSet<u64>,
    ) -> Result<(), ConfigMapProblem> {
        let mut content = match &self.content {
            Some(content) => content.clone(),
            None => writer.replaced_by(candidate).await?,
        };
        // With this revision, it may replace the candidate, but nothing that another agent writes later.
        content.revision.clone_from(&candidate.revision);

        let folder = self.folder.clone();
        let file = self.file.clone();
        let copy = content.clone();
        let stored = spawn_blocking(move || folder.write(&file, &copy, Duration::ZERO)).await;
        stored.unwrap_or_else(|error| Err(error.into())).map_err(|error| {
            ConfigMapProblem::refusal(format!("the stable content cannot be stored: {error}"))
        })?;

        // A write that times out may still happen, so the candidate counts as written from here on.
        self.content = Some(content);
        self.candidate = Some(candidate.digest.clone());
        self.written.extend(requests);
        Ok(())
    }

    /// The content to write, if the `ConfigMap` may have a candidate that does not run any longer. `wanted` could not be
    /// written.
    pub fn due(
        &self,
        running: &BTreeSet<u64>,
        wanted: Option<&ConfigMapContent>,
    ) -> Option<&ConfigMapContent> {
        // The candidate has become stable, so a failed request is no reason to take it back.
        if wanted.is_some_and(|wanted| Some(&wanted.digest) == self.candidate.as_ref()) {
            return None;
        }

        let is_recovered = self.written.is_empty();
        self.content.as_ref().filter(|_| is_recovered || !self.written.is_subset(running))
    }

    /// Whether this content needs no check. The end of a rollout must not depend on one, which may need the failed
    /// application.
    pub fn vouches_for(&self, content: &ConfigMapContent) -> bool {
        let earlier = self.content.iter().map(|own| &own.digest);
        earlier.chain(&self.candidate).any(|digest| *digest == content.digest)
    }

    /// Records that the `ConfigMap` has the candidates of exactly these change requests.
    pub fn settle(&mut self, requests: &BTreeSet<u64>) {
        self.written.clone_from(requests);
        if requests.is_empty() && self.content.take().is_some() {
            self.candidate = None;
            self.folder.remove(&self.file);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content(digest: &str) -> ConfigMapContent {
        ConfigMapContent { data: Arc::default(), digest: digest.to_owned(), revision: String::new() }
    }

    #[test]
    fn a_candidate_that_has_ended_is_taken_back_unless_it_has_become_stable() {
        let folder = tempfile::tempdir().expect("a folder");
        let fallback = ConfigMapFallback {
            folder: Arc::new(StateFolder::open(&folder.path().join("state")).expect("a state folder")),
            file: String::new(),
            content: Some(content("before")),
            candidate: Some("candidate".to_owned()),
            written: [1].into(),
        };
        let due = |wanted: Option<&str>| {
            fallback
                .due(&BTreeSet::new(), wanted.map(content).as_ref())
                .map(|content| content.digest.as_str())
        };

        assert_eq!(due(None), Some("before"));
        assert_eq!(due(Some("later")), Some("before"));
        assert_eq!(due(Some("candidate")), None);
    }
}
