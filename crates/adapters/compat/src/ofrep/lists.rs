//! The prepared flags of each scope, kept until their environment changes.
//!
//! A list has no plaintext of a secret. Such configs stay sealed in it, and each request reveals them with the rights of
//! its own caller.

use super::cache::{CACHED_BYTES_MAX, FlagCache};
use super::evaluation::{FlagInput, PreparedFlag};
use super::events;
use crate::wire::invalid;
use application::drop_in::{EnvironmentVersion, FlagConfig, FlagScope, ProjectReading};
use application::{ProjectCache, ResolvedConfig};
use domain::{Content, Digest, EnvironmentId};
use drop_in::{DropInCall, DropInError, LIGHT_BYTES_PER_BYTE};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

/// Maximum memory of the parsed flags of one request, in bytes. One request cannot displace the whole cache.
const WEIGHT_MAX: usize = CACHED_BYTES_MAX / 2;
/// Maximum memory of the lists of one project and of a node, in bytes. Lists share their flags, so they take less.
const PROJECT_BYTES_MAX: usize = 96 * 1024 * 1024;
const NODE_BYTES_MAX: usize = 2 * PROJECT_BYTES_MAX;
/// The memory of a list besides its flags, and of a sealed config besides its document, in bytes.
const OVERHEAD_BYTES: usize = 1024;
/// The uses of a list's flags are noted once in each such period. A day begins with a new period.
const USE_PERIOD_MS: i64 = 60_000;

#[derive(Debug, Default)]
pub(super) struct FlagLists(ProjectCache<FlagScope, Arc<FlagList>, PROJECT_BYTES_MAX, NODE_BYTES_MAX>);

/// The flags of a scope at one version of its environment.
#[derive(Debug)]
pub(super) struct FlagList {
    version: EnvironmentVersion,
    /// The tag of the keys and their revisions, as events have it.
    pub(super) tag: String,
    /// Covers the documents of `public`. A restored cluster may have other documents under the same tag.
    pub(super) digest: Digest,
    public: Arc<PreparedFlags>,
    sealed: Vec<ResolvedConfig>,
    noted_period: AtomicI64,
}

/// Flags in the order of their keys.
#[derive(Debug)]
pub(super) struct PreparedFlags {
    pub(super) flags: Vec<Arc<PreparedFlag>>,
    /// The size of their largest results together, in bytes.
    pub(super) result_bytes: usize,
    pub(super) has_secrets: bool,
}

impl FlagLists {
    /// The current list of the caller, whose rights this checks. It also notes the use of the flags.
    pub(super) async fn of_caller(
        &self,
        call: &DropInCall<'_>,
        reading: &ProjectReading<'_>,
        environment: &EnvironmentId,
        cache: &FlagCache,
    ) -> Result<Arc<FlagList>, DropInError> {
        let scope = reading.flag_scope(&environment.name)?;
        let version = reading.version_of(&scope);
        if let Some(list) = self.0.get(&environment.project, &scope).filter(|list| list.version == version) {
            list.note_use(reading, &scope);
            return Ok(list);
        }

        let list = Arc::new(Box::pin(FlagList::read(call, reading, environment, version, cache)).await?);
        let weight = list.weight();
        if weight <= PROJECT_BYTES_MAX / 2 {
            self.0.keep(&environment.project, scope, list.clone(), weight);
        }
        Ok(list)
    }
}

impl FlagList {
    async fn read(
        call: &DropInCall<'_>,
        reading: &ProjectReading<'_>,
        environment: &EnvironmentId,
        version: EnvironmentVersion,
        cache: &FlagCache,
    ) -> Result<Self, DropInError> {
        let selection = reading.select_flags(&environment.name).await?;
        let is_sealed =
            |found: &ResolvedConfig| found.config.content.as_ref().is_some_and(Content::has_secrets);
        let (sealed, public): (Vec<_>, Vec<_>) =
            reading.sealed_flags(&selection).await?.into_iter().partition(is_sealed);

        let bytes = selection.bytes;
        let cache = cache.clone();
        let prepare = move || {
            let documents = public.iter().filter_map(|found| found.config.content.as_ref());
            let parts: Vec<_> =
                documents.flat_map(|document| [document.as_str().as_bytes(), b"\0"]).collect();
            let digest = Digest::of(&parts);

            let configs = public.into_iter().map(|found| FlagConfig { found, is_secret: false });
            let (flags, parsed_bytes) = PreparedFlags::prepare(Vec::new(), configs, &cache);
            ((flags, digest, events::tag_of(&selection)), parsed_bytes + bytes / LIGHT_BYTES_PER_BYTE)
        };
        let (flags, digest, tag) = call.measured_work(bytes, prepare).await?;
        let public = Arc::new(flags.ok_or_else(too_heavy)?);
        Ok(Self { version, tag, digest, public, sealed, noted_period: AtomicI64::new(i64::MIN) })
    }

    /// All its flags, with the secret values that the caller may read.
    pub(super) async fn revealed(
        &self,
        call: &DropInCall<'_>,
        reading: &ProjectReading<'_>,
        cache: &FlagCache,
    ) -> Result<Arc<PreparedFlags>, DropInError> {
        if self.sealed.is_empty() {
            return Ok(self.public.clone());
        }

        let mut ready = self.public.flags.clone();
        let mut secret = Vec::new();
        for sealed in &self.sealed {
            match Box::pin(reading.revealed_flag(sealed.clone())).await? {
                Ok(config) => secret.push(config),
                Err(refused) => ready.push(PreparedFlag::refused(refused)),
            }
        }

        let bytes = secret.iter().map(|config| document_bytes(&config.found)).sum();
        let cache = cache.clone();
        let prepare = move || PreparedFlags::prepare(ready, secret.into_iter(), &cache);
        Box::pin(call.measured_work(bytes, prepare)).await?.map(Arc::new).ok_or_else(too_heavy)
    }

    /// Looking up the note of every flag would take as long as evaluating them, so most requests skip it.
    fn note_use(&self, reading: &ProjectReading<'_>, scope: &FlagScope) {
        let period = reading.now().0 / USE_PERIOD_MS;
        if self.noted_period.load(Ordering::Relaxed) != period && reading.counts_as_use() {
            self.noted_period.store(period, Ordering::Relaxed);
            let public = self.public.flags.iter().map(|flag| flag.key());
            reading.note_flags(scope, public.chain(self.sealed.iter().map(|found| &found.config.id.key)));
        }
    }

    fn weight(&self) -> usize {
        let public = self.public.flags.iter().map(|flag| flag.weight());
        let sealed = self.sealed.iter().map(|found| OVERHEAD_BYTES + document_bytes(found));
        OVERHEAD_BYTES + public.chain(sealed).sum::<usize>()
    }
}

impl PreparedFlags {
    /// Adds configs to flags that are ready; `None` if they take too much memory. Also returns the parsed bytes.
    fn prepare(
        mut flags: Vec<Arc<PreparedFlag>>,
        configs: impl Iterator<Item = FlagConfig>,
        cache: &FlagCache,
    ) -> (Option<Self>, usize) {
        let mut weight: usize = flags.iter().map(|flag| flag.rules_weight()).sum();
        let mut parsed_bytes = 0;
        let mut has_secrets = false;
        for config in configs {
            has_secrets |= config.is_secret;
            let Some((flag, bytes)) = FlagInput::of(config).map(|input| input.prepare(cache)) else {
                continue;
            };
            parsed_bytes += bytes;
            weight += flag.rules_weight();
            if weight > WEIGHT_MAX {
                return (None, parsed_bytes);
            }
            flags.push(flag);
        }

        flags.sort_by(|a, b| a.key().cmp(b.key()));
        let result_bytes = flags.iter().map(|flag| flag.result_bytes()).sum();
        (Some(Self { flags, result_bytes, has_secrets }), parsed_bytes)
    }
}

fn document_bytes(found: &ResolvedConfig) -> usize {
    found.config.content.as_ref().map_or(0, |content| content.as_str().len())
}

fn too_heavy() -> DropInError {
    too_large(&format!("take more than {WEIGHT_MAX} bytes of memory"))
}

pub(super) fn too_large(reason: &str) -> DropInError {
    invalid(format!(
        "the rules of all flags {reason}; evaluate single flags, or use an API key with a narrower scope"
    ))
}
