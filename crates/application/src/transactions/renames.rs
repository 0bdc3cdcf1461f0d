//! Lets the seals of a config follow it to a new key, when one transaction deletes it and creates it again there. That is
//! what a renamed file becomes.

use super::{Step, Transactions};
use crate::error::Error;
use crate::ports::View;
use crate::request::RequestContext;
use domain::{Config, ConfigId, Content, SecretMarks, State};
use exact_json::parse;
use std::collections::BTreeMap;

/// A created layer that seems to replace a deleted one with seals.
struct SealedRename<'a> {
    old: &'a Config,
    marks: &'a SecretMarks,
    id: &'a ConfigId,
    content: &'a Content,
}

impl Transactions {
    /// The seals that created layers take over from deleted ones.
    pub(super) async fn seals_of_renames(
        &self,
        ctx: &RequestContext,
        view: &View,
        steps: &[Step],
    ) -> Result<BTreeMap<ConfigId, SecretMarks>, Error> {
        let mut seals = BTreeMap::new();
        for rename in sealed_renames(&view.state, steps) {
            // A seal of the whole document fits any new config, and would hide an unrelated one from its readers.
            if !rename.marks.pointers.contains("")
                || Box::pin(self.keeps_document(ctx, view, &rename)).await?
            {
                seals.insert(rename.id.clone(), rename.marks.clone());
            }
        }
        Ok(seals)
    }

    /// False for a caller who may not read the secret, to whom the answer would confirm a guess.
    async fn keeps_document(
        &self,
        ctx: &RequestContext,
        view: &View,
        rename: &SealedRename<'_>,
    ) -> Result<bool, Error> {
        let secrets = &self.writer.checks.secrets;
        let Config { id, version, .. } = rename.old;
        if secrets.require_secrets(ctx, view, [id]).is_err() {
            return Ok(false);
        }
        let stored = view.archive.config_revision(id, *version)?.ok_or(Error::Contended)?;
        let old = secrets.opened(ctx, view, id, &stored.content.unwrap_or_else(Content::empty)).await?;
        let new = rename.content.clone();
        let compare =
            move || parse(old.as_str()).zip(parse(new.as_str())).is_some_and(|(old, new)| old.equals(&new));
        ctx.work(rename.content.as_str().len(), compare).await
    }
}

/// Each created layer that has the document of a deleted one, or that is the only one to replace the only deleted one of
/// its environment.
fn sealed_renames<'a>(state: &'a State, steps: &'a [Step]) -> Vec<SealedRename<'a>> {
    let deleted: Vec<_> = steps
        .iter()
        .filter(|step| matches!(step, Step::Delete { .. }))
        .filter_map(|step| state.config(step.id()))
        .collect();
    let mut renames = Vec::new();
    if deleted.iter().all(|old| state.marks(&old.id).is_none()) {
        return renames;
    }

    let mut created = BTreeMap::<_, Vec<_>>::new();
    for step in steps {
        if let Step::Put { id, content, kind, .. } = step
            && !kind.copies()
            && state.config(id).is_none()
        {
            created.entry(&id.environment).or_default().push((id, content, content.digest()));
        }
    }
    for &old in &deleted {
        let (Some(marks), Some(new)) = (state.marks(&old.id), created.get(&old.id.environment)) else {
            continue;
        };
        let is_alone = new.len() == 1
            && deleted.iter().filter(|other| other.id.environment == old.id.environment).count() == 1;
        for &(id, content, _) in new.iter().filter(|(.., digest)| is_alone || *digest == old.digest) {
            renames.push(SealedRename { old, marks, id, content });
        }
    }
    renames
}
