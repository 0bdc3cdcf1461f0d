//! Seals a write before anything checks it: finds its secrets, and checks the permissions that they need.

use super::marks::take_seals;
use super::opener::{ciphertext_at, effort};
use super::plaintext::{PlainCredentials, credentials_refused, with_suspects_named};
use super::schemas::{bindings_of, exposed_pointers, marked_pointers, marking};
use super::service::SecretValues;
use super::values::WrittenValues;
use crate::error::{Error, Hazard, SecretError};
use crate::layers::{present, read_error};
use crate::ports::{SchemaEngine, View};
use crate::replica::LocalReplica;
use crate::request::{RequestContext, yield_now};
use domain::{
    Binding, CIPHERTEXT_PREFIX, ChangeKind, ConfigWrite, Content, LayerMode, Permission, Precondition,
    ProjectName, Resource, SecretForm, Version,
};
use std::collections::{BTreeMap, BTreeSet};

/// A writer without the secret permission may bring back ciphertext from this many versions of a checked config.
const RECENT_VERSIONS: u64 = 32;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[must_use = "a write that needs a seed still has its plaintext"]
pub(crate) enum SealOutcome {
    Sealed,
    /// The write has the first secret of its project, and is not sealed. It must not be committed.
    NeedsSeed,
}

/// Seals the writes of one request in one view.
#[derive(Clone, Copy)]
pub(crate) struct WriteSealer<'a> {
    pub(crate) replica: &'a LocalReplica,
    pub(crate) secrets: &'a SecretValues,
    pub(crate) engine: &'a dyn SchemaEngine,
    pub(crate) ctx: &'a RequestContext,
    pub(crate) view: &'a View,
}

impl WriteSealer<'_> {
    /// Leaves only ciphertext at the secret places of the write. `others` are the bindings that the same transaction
    /// gives to other layers near it. Fails if a new credential stays plaintext in a protected environment.
    pub(crate) async fn seal(
        self,
        write: &mut ConfigWrite,
        others: &[Binding],
    ) -> Result<SealOutcome, Error> {
        let state = &self.view.state;
        if write.content.has_secrets() {
            take_seals(state, write)?;
        }
        let has_seals = !write.sealing.marked.is_empty();
        if has_seals && self.needs_seed(&write.id.project)? {
            return Ok(SealOutcome::NeedsSeed);
        }
        if self.ctx.write_options().seals_suspects {
            let (id, content) = (write.id.clone(), write.content.clone());
            let bytes = content.as_str().len();
            write.content = Box::pin(self.ctx.work(bytes, move || with_suspects_named(&id, content))).await?;
        }

        let has_traces =
            has_seals || write.content.has_secrets() || write.content.as_str().contains(CIPHERTEXT_PREFIX);
        if write.mode != LayerMode::Hide
            && (has_traces || state.seed(&write.id.project).is_some())
            && Box::pin(self.seal_values(write, others, has_traces)).await? == SealOutcome::NeedsSeed
        {
            return Ok(SealOutcome::NeedsSeed);
        }

        if self.ctx.refuses(Hazard::Plaintext) && state.policy(&write.id.environment_id()).is_some() {
            Box::pin(self.refuse_credentials(write)).await?;
        }

        // A write without secrets gets the stamp too, so that `decide` rejects it if one of its values was marked
        // since.
        write.sealing.stamp = state.seal_stamp(write);
        Ok(SealOutcome::Sealed)
    }

    /// Fails if the sealed document has a credential that the config did not show before.
    pub(crate) async fn refuse_credentials(self, write: &ConfigWrite) -> Result<(), Error> {
        let Self { replica, ctx, view, .. } = self;
        let id = &write.id;
        let found = PlainCredentials::of(ctx, id, &write.content, write.sealing.unsealed.clone()).await?;
        let Some(found) = found else { return Ok(()) };

        // For a writer who may not read the config, the comparison would confirm a guess.
        let mut before = None;
        let may_read =
            ctx.require(view, Permission::DocumentRead, Resource::Config(id), replica.now()).is_ok();
        if may_read {
            let resolved = present(view, id, replica.merger(ctx)).await;
            before =
                resolved.map_err(|fault| read_error(view, fault))?.and_then(|stored| stored.config.content);
        }
        let new = found.new_since(ctx, id, before, may_read).await?;
        new.map_or(Ok(()), |new| Err(credentials_refused(id, &new, true)))
    }

    /// Whether the project must get a seed before it has secrets. Fails if it cannot. A dry run needs none.
    pub(crate) fn needs_seed(self, project: &ProjectName) -> Result<bool, Error> {
        if self.view.state.seed(project).is_some() {
            return Ok(false);
        }
        self.secrets.usable_keyring(&self.view.state)?;
        Ok(!self.ctx.dry_run)
    }

    async fn seal_values(
        self,
        write: &mut ConfigWrite,
        others: &[Binding],
        has_traces: bool,
    ) -> Result<SealOutcome, Error> {
        let Self { replica, secrets, engine, ctx, view } = self;
        let id = &write.id;
        let unsealing = write.content.secrets().iter().filter(|place| place.form == SecretForm::Unsealing);
        write.sealing.unsealed = unsealing.map(|place| place.pointer.clone()).collect();
        secrets.require_secrets(ctx, view, &view.state.secrets_reached(write))?;

        let bindings = bindings_of(&view.state, write, others);
        let schemas = marking(engine, view, id, &bindings).await?;
        if !has_traces && schemas.is_empty() && !view.state.is_marked(id) {
            return Ok(SealOutcome::Sealed);
        }

        let values = self.values(write).await?;
        let bytes = effort(&write.content) + values.before.as_ref().map_or(0, effort);
        let is_stored = matches!(write.kind, ChangeKind::Rollback { .. } | ChangeKind::Undelete { .. });
        // Without a version, the writer may never have seen the document, and so cannot mean to remove anything.
        let is_blind = write.kind == ChangeKind::Update
            && matches!(write.expected, Precondition::Any | Precondition::Present);
        let may_read =
            ctx.require(view, Permission::DocumentRead, Resource::Config(id), replica.now()).is_ok();
        let open = move || match is_blind.then(|| values.first_omitted()).flatten() {
            Some(pointer) => {
                Err(SecretError::Omitted { config: values.id, pointer: may_read.then_some(pointer) }.into())
            }
            None => values.open(is_stored),
        };
        let values = ctx.work(bytes, open).await??;

        let mut denial = secrets.require_secrets(ctx, view, [id]).err();
        let may_compare = denial.is_none();
        let is_allowed = may_compare || self.meets_only_allowed_schemas(write, &values, &bindings).await?;
        if let Some(denial) = denial.take_if(|_| !is_allowed) {
            return Err(denial);
        }

        let marked = marked_pointers(&schemas, &values.content).await?;
        let own = values.clone();
        let pointers = ctx.work(bytes, move || own.pointers(&marked)).await??;
        // Inside a larger secret, the padding would show the exact length of a value.
        if let Some(denial) = denial
            && values.carried.keys().any(|pointer| !pointers.contains(pointer))
        {
            return Err(denial);
        }

        if !pointers.is_empty() && self.needs_seed(&id.project)? {
            return Ok(SealOutcome::NeedsSeed);
        }
        if !write.sealing.unsealed.is_empty() {
            if ctx.route.is_proposal() {
                let (content, deferred) = ctx.work(bytes, move || values.deferred(pointers)).await??;
                write.content = content;
                write.sealing.deferred = Some(Box::new(deferred));
                return Ok(SealOutcome::Sealed);
            }
            // The response has the plaintext, also that of a dry run.
            secrets.reveals.note(ctx, id, replica.now());
        }

        write.content = ctx.work(bytes, move || values.sealed(pointers, may_compare)).await??;
        Ok(SealOutcome::Sealed)
    }

    async fn values(self, write: &ConfigWrite) -> Result<WrittenValues, Error> {
        let Self { replica, secrets, ctx, view, .. } = self;
        let id = &write.id;
        let before = present(view, id, replica.merger(ctx)).await.map_err(|fault| read_error(view, fault))?;
        let before = before.and_then(|resolved| resolved.config.content);

        let mut implied = view.state.marks(id).map_or_default(|marks| marks.pointers.clone());
        implied.extend(write.sealing.marked.iter().cloned());
        implied.extend(before.iter().flat_map(Content::secrets).map(|place| place.pointer.clone()));
        let mut settled = BTreeSet::new();
        let written = view.state.config(id).map(|layer| layer.revision);
        for below in view.state.chain(&id.environment_id()).iter().skip(1) {
            if let Some(marks) = view.state.marks(&below.config(&id.key)) {
                let pointers = if written > Some(marks.revision) { &mut settled } else { &mut implied };
                pointers.extend(marks.pointers.iter().cloned());
            }
        }

        let named = write.content.secrets().iter().filter(|place| place.form != SecretForm::Unsealing);
        let named: BTreeSet<String> = named.map(|place| place.pointer.clone()).collect();
        Ok(WrittenValues {
            id: id.clone(),
            mode: write.mode,
            opener: secrets.opener(&view.state, &id.project).await,
            content: write.content.clone(),
            before,
            named,
            implied,
            settled,
            unsealed: write.sealing.unsealed.iter().cloned().collect(),
            carried: BTreeMap::new(),
        })
    }

    /// Whether the ciphertext in the write meets only schemas that a holder of the secret permission has allowed for it.
    /// While a layer is deleted, anyone may prepare a schema that tests guesses.
    async fn meets_only_allowed_schemas(
        self,
        write: &ConfigWrite,
        values: &WrittenValues,
        bindings: &[Binding],
    ) -> Result<bool, Error> {
        let state = &self.view.state;
        let id = &write.id;
        let carried = values.carried.values().map(|(ciphertext, _)| ciphertext.clone()).collect();
        let mut unverified = self.not_in(values.before.clone(), carried).await?;
        let has_contract =
            |above: &domain::EnvironmentId| state.contracts_of(&above.config(&id.key)).next().is_some();
        if unverified.is_empty()
            || (bindings.is_empty() && !state.subtree(&id.environment_id()).iter().any(has_contract))
        {
            return Ok(true);
        }

        let current = state.config(id);
        let newest = current
            .map(|layer| layer.version)
            .or_else(|| Some(state.retired_config(id)?.version))
            .unwrap_or_default();
        let copied = if let ChangeKind::Rollback { from } | ChangeKind::Undelete { from } = write.kind {
            Some(from.0)
        } else {
            None
        };
        let only_schema =
            if let [only] = bindings { state.effective_schema(id, Some(only)).ok().flatten() } else { None };

        let recent = (newest.0.saturating_sub(RECENT_VERSIONS) + 1..=newest.0).rev();
        for version in copied.into_iter().chain(recent) {
            yield_now().await;
            let Some(stored) = self.view.archive.config_revision(id, Version(version))? else { continue };
            if current.is_some_and(|layer| layer.created_at == stored.created_at)
                || (only_schema.is_some() && stored.schema == only_schema)
            {
                unverified = self.not_in(stored.content, unverified).await?;
            }
            if unverified.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The ciphertexts that are no secrets of the stored document.
    async fn not_in(
        self,
        stored: Option<Content>,
        mut ciphertexts: BTreeSet<String>,
    ) -> Result<BTreeSet<String>, Error> {
        let Some(stored) = stored.filter(|stored| stored.has_secrets() && !ciphertexts.is_empty()) else {
            return Ok(ciphertexts);
        };

        let bytes = effort(&stored);
        let remove_stored = move || {
            let document = exact_json::parse(stored.as_str());
            let places = stored.secrets().iter();
            for known in places.filter_map(|place| ciphertext_at(document.as_ref()?, &place.pointer)) {
                ciphertexts.remove(known);
            }
            ciphertexts
        };
        self.ctx.work(bytes, remove_stored).await
    }

    /// Prepares the write of a change request for another check. Returns whether it is still sealed as it must be: a
    /// schema may mark more since the submission, or may have been changed to test guesses of a config's first secret.
    pub(crate) async fn restamp(self, write: &mut ConfigWrite) -> Result<bool, Error> {
        let state = &self.view.state;
        let stamp = self.view.state.seal_stamp(write);
        let is_unchanged = write.sealing.stamp == stamp || state.is_stamped_with_earlier_seed(write);
        write.sealing.stamp = stamp;
        if is_unchanged || write.mode == LayerMode::Hide {
            return Ok(true);
        }
        if write.content.has_secrets() && state.config(&write.id).and(state.marks(&write.id)).is_none() {
            return Ok(false);
        }

        let schemas = marking(self.engine, self.view, &write.id, &bindings_of(state, write, &[])).await?;
        // The seed may have been replaced.
        self.secrets.opened(self.ctx, self.view, &write.id, &write.content).await?;
        Ok(exposed_pointers(&schemas, &write.content).await?.is_empty())
    }
}
