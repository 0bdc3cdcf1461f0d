//! Reads the layers that a request names. Every read is that of an effective document, with the caller's rights.

use super::budget::too_large;
use super::profiles::{self, NamedEnvironment};
use super::request::{DEFAULT, SpringRequest};
use crate::wire::invalid;
use application::drop_in::{LayerPart, ProjectReading};
use domain::{EnvironmentName, Revision};
use drop_in::{Code, DropInError};
use std::collections::BTreeSet;

/// Maximum size of the documents that one request reads.
const READ_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The documents of a request.
#[derive(Debug)]
pub(super) struct SpringLayers {
    /// An earlier environment overrides a later one.
    pub environments: Vec<EnvironmentParts>,
    /// Whether the environments are not active together, but only show their common base to a caller who may not read
    /// it.
    pub are_alternatives: bool,
    pub revision: Revision,
    /// The size of all documents.
    pub bytes: usize,
}

/// The effective documents of one environment, split by layer.
#[derive(Debug)]
pub(super) struct EnvironmentParts {
    /// The profiles that name the environment; empty if none does.
    pub profiles: String,
    /// The environments whose layers apply, from the highest down.
    pub chain: Vec<EnvironmentName>,
    /// The parts of each key of the request.
    pub by_key: Vec<Vec<LayerPart>>,
}

impl SpringLayers {
    pub(super) async fn read(
        reading: &ProjectReading<'_>,
        request: &SpringRequest,
    ) -> Result<Self, DropInError> {
        let revision = request.revision.unwrap_or(reading.revision());
        let mut layers = Self { environments: Vec::new(), are_alternatives: false, revision, bytes: 0 };
        let readable = request.keys.first().map_or_default(|key| reading.environments_for(key));
        let named = profiles::environments(reading, &request.profiles, &readable);
        if named.is_empty() {
            layers.add_default(reading, request, &readable).await?;
        }
        for NamedEnvironment { name, profiles } in named {
            layers.add(reading, request, &name, profiles).await?;
        }
        if let Some(revision) = request.revision.filter(|_| layers.bytes == 0 && !request.is_provisional) {
            let detail = format!("no such label: the application has no config at the revision {revision}");
            return Err(DropInError::Refused(Code::VersionNotFound, detail));
        }
        Ok(layers)
    }

    /// Adds what applies without a profile: the environment `default`, or the lowest base if `default` has nothing.
    async fn add_default(
        &mut self,
        reading: &ProjectReading<'_>,
        request: &SpringRequest,
        readable: &[EnvironmentName],
    ) -> Result<(), DropInError> {
        let default = EnvironmentName::parse(DEFAULT).map_err(invalid)?;
        // Without any readable environment, this gives the refusal.
        if readable.contains(&default) || readable.is_empty() {
            self.add(reading, request, &default, String::new()).await?;
            if self.bytes > 0 {
                return Ok(());
            }
            self.environments.clear();
        }

        let lowest = |name: &EnvironmentName| reading.chain(name).into_iter().skip(1).next_back();
        let bases: BTreeSet<_> = readable.iter().filter_map(lowest).collect();
        let only = bases.first().filter(|_| bases.len() == 1);
        let base = only.unwrap_or(&default);
        let may_read = readable.contains(base);
        if only.is_none() && (may_read || reading.chain(base).is_empty()) {
            return Ok(());
        }

        let heirs: Vec<_> = readable.iter().filter(|name| lowest(name).as_ref() == Some(base)).collect();
        // Spring Boot asks for `default` before it asks for its profiles, so that must not be refused. In the response
        // to other profiles, a part of the base would pass for the whole configuration.
        let gets_part = request.is_provisional || (request.profiles == [DEFAULT] && !heirs.is_empty());
        if may_read || !gets_part {
            return self.add(reading, request, base, String::new()).await;
        }

        self.are_alternatives = true;
        for name in heirs {
            self.add(reading, request, name, String::new()).await?;
        }
        for environment in &mut self.environments {
            environment.chain = vec![base.clone()];
        }
        Ok(())
    }

    async fn add(
        &mut self,
        reading: &ProjectReading<'_>,
        request: &SpringRequest,
        name: &EnvironmentName,
        profiles: String,
    ) -> Result<(), DropInError> {
        let mut chain = reading.chain(name);
        let mut by_key = Vec::new();
        for key in &request.keys {
            let parts = reading.parts(name, key, request.revision).await?.unwrap_or_default();
            self.bytes += parts.iter().map(|part| part.json.len()).sum::<usize>();
            if self.bytes > READ_BYTES_MAX {
                return Err(too_large("the documents of all environments of the request", READ_BYTES_MAX));
            }
            add_former_bases(&mut chain, &parts);
            by_key.push(parts);
        }
        self.environments.push(EnvironmentParts { profiles, chain, by_key });
        Ok(())
    }
}

/// At an earlier revision, the environment may have had other bases than now.
fn add_former_bases(chain: &mut Vec<EnvironmentName>, parts: &[LayerPart]) {
    let mut next = chain.len().min(1);
    for LayerPart { environment, .. } in parts {
        let at = chain.iter().position(|known| known == environment).unwrap_or_else(|| {
            chain.insert(next, environment.clone());
            next
        });
        next = at + 1;
    }
}
