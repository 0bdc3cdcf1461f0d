//! The matrix: the keys of a project by its environments.

use super::key_walk::KeyWalk;
use super::{Overview, ProjectPart, compute, preview, without_passwords};
use crate::documents::{history, password_mask};
use crate::error::Error;
use crate::layers::ResolvedConfig;
use crate::ports::Freshness;
use crate::request::{Page, PageRequest, RequestContext};
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{ConfigKey, Content, EnvironmentId, EnvironmentName, LayerMode, State, Version};
use exact_json::{changes, parse};
use std::ops::Bound;

/// Maximum number of differences that a cell lists.
const DIFFERENCES_MAX: usize = 5;

/// A page of the matrix.
#[derive(Clone, Debug)]
pub struct Matrix {
    pub columns: Vec<MatrixColumn>,
    pub page: Page<MatrixRow, ConfigKey>,
}

/// An environment at the revision of the matrix.
#[derive(Clone, Debug)]
pub struct MatrixColumn {
    pub name: EnvironmentName,
    pub base: Option<EnvironmentName>,
    pub is_abstract: bool,
}

/// One key in all columns.
#[derive(Clone, Debug)]
pub struct MatrixRow {
    pub key: ConfigKey,
    /// Whether two readable environments that are not abstract get different documents, or only one of them gets one.
    /// An environment without any config does not count.
    pub differs: bool,
    pub cells: Vec<MatrixCell>,
}

/// One key in one environment.
#[derive(Clone, Debug)]
pub struct MatrixCell {
    pub state: CellState,
    /// The version of the environment's own layer, if it has one.
    pub version: Option<Version>,
    /// The environment of the topmost layer, if the config is inherited.
    pub source: Option<EnvironmentName>,
    /// Cells of a row with equal documents have the same number.
    pub variant: Option<usize>,
    /// The start of the own layer, or of the inherited document.
    pub preview: Option<String>,
    /// The first values in which the document differs from the reference.
    pub differences: Vec<CellDifference>,
    /// The number of such values.
    pub difference_count: usize,
}

/// A value in which a cell differs from its reference.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CellDifference {
    pub pointer: String,
    /// The start of its JSON text; `None` if only the reference has the value.
    pub preview: Option<String>,
}

/// What an environment has for a key.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CellState {
    /// Its own layer, and no difference from the reference. The reference is the base. For an environment without a
    /// base, it is the first such column that has the config.
    Own,
    /// Its own layer, and another document than the reference.
    Differs,
    Inherited,
    Missing,
    /// A layer that hides the config of the base.
    Hidden,
    NoAccess,
}

impl MatrixCell {
    fn empty(state: CellState) -> Self {
        Self {
            state,
            version: None,
            source: None,
            variant: None,
            preview: None,
            differences: Vec::new(),
            difference_count: 0,
        }
    }
}

impl Overview {
    /// The keys that the caller may read in some environment, sorted. All pages show the revision of the first one.
    pub async fn matrix(
        &self,
        ctx: &RequestContext,
        part: &ProjectPart,
        only_differences: bool,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<Matrix, Error> {
        let mut walk = self.walk(ctx, part, page, freshness).await?;

        let mut columns = Vec::new();
        for reach in &walk.reaches {
            let link = walk
                .view
                .state
                .environment(&reach.id)
                .and_then(|environment| environment.link_at(walk.instant.revision, None));
            let base = link.and_then(|link| link.base.clone());
            let is_abstract = link.is_some_and(|link| link.is_abstract);
            columns.push(MatrixColumn { name: reach.id.name.clone(), base, is_abstract });
        }
        let is_compared: Vec<bool> = walk
            .reaches
            .iter()
            .zip(&columns)
            .map(|(reach, column)| !column.is_abstract && has_configs(&walk.view.state, &reach.id))
            .collect();

        let mut rows = Vec::new();
        while let Some(key) = walk.next(rows.len())? {
            let configs = walk.configs(&key).await?;
            let mut cells = cells(ctx, &walk, &key, &configs).await?;
            mark_differences(ctx, &key, &mut cells, &columns, &configs).await?;

            let served = cells
                .iter()
                .zip(&is_compared)
                .filter(|(cell, is_compared)| **is_compared && cell.state != CellState::NoAccess);
            let variants: Vec<_> = served.map(|(cell, _)| cell.variant).collect();
            let differs = variants.windows(2).any(|pair| pair[0] != pair[1]);
            let exists =
                cells.iter().any(|cell| !matches!(cell.state, CellState::Missing | CellState::NoAccess));
            if exists && (differs || !only_differences) {
                rows.push(MatrixRow { key, differs, cells });
            }
        }
        Ok(Matrix { columns, page: walk.into_page(rows) })
    }
}

/// Whether the environment or one of its bases has a layer now.
fn has_configs(state: &State, id: &EnvironmentId) -> bool {
    state.layer_keys(&state.chain(id), Bound::Unbounded).next().is_some()
}

async fn cells(
    ctx: &RequestContext,
    walk: &KeyWalk<'_>,
    key: &ConfigKey,
    configs: &[Option<ResolvedConfig>],
) -> Result<Vec<MatrixCell>, Error> {
    let mut cells = Vec::new();
    let mut variants = Vec::<&Option<Content>>::new();
    let mut previews = Vec::<(Content, String)>::new();
    for (reach, config) in walk.reaches.iter().zip(configs) {
        if !reach.covers(key) {
            cells.push(MatrixCell::empty(CellState::NoAccess));
            continue;
        }
        let id = reach.id.config(key);
        let Some(config) = config else {
            cells.push(match history::as_of(&walk.view, &id, walk.instant).await? {
                Some(layer) if layer.mode == LayerMode::Hide => {
                    MatrixCell { version: Some(layer.version), ..MatrixCell::empty(CellState::Hidden) }
                }
                _ => MatrixCell::empty(CellState::Missing),
            });
            continue;
        };

        let variant = variants.iter().position(|known| **known == config.content).unwrap_or(variants.len());
        if variant == variants.len() {
            variants.push(&config.content);
        }

        let layers = config.layers.as_deref().unwrap_or_default();
        let is_inherited = config.is_inherited();
        let shown = if !is_inherited && layers.len() > 1 {
            let own = history::as_of(&walk.view, &id, walk.instant).await?.and_then(|layer| layer.content);
            walk.cover().document(&id, walk.instant.revision, own).await?
        } else {
            config.content.clone()
        };
        // Most cells of a row inherit the same document, which is masked only once.
        if let Some(content) = shown.as_ref().filter(|new| previews.iter().all(|(known, _)| known != *new)) {
            previews.push((content.clone(), preview(&without_passwords(ctx, key, content.clone()).await?)));
        }
        cells.push(MatrixCell {
            version: (!is_inherited).then_some(config.version),
            source: layers.first().filter(|_| is_inherited).map(|layer| layer.environment.clone()),
            variant: Some(variant),
            preview: previews
                .iter()
                .find(|(known, _)| Some(known) == shown.as_ref())
                .map(|(_, text)| text.clone()),
            ..MatrixCell::empty(if is_inherited { CellState::Inherited } else { CellState::Own })
        });
    }
    Ok(cells)
}

/// Compares each cell that has its own layer with its reference.
async fn mark_differences(
    ctx: &RequestContext,
    key: &ConfigKey,
    cells: &mut [MatrixCell],
    columns: &[MatrixColumn],
    configs: &[Option<ResolvedConfig>],
) -> Result<(), Error> {
    let content = |at: usize| configs[at].as_ref().and_then(|config| config.content.clone());
    let first_root = (0..columns.len()).find(|at| columns[*at].base.is_none() && configs[*at].is_some());
    for (at, column) in columns.iter().enumerate() {
        let of_base = |base: &EnvironmentName| columns.iter().position(|column| column.name == *base);
        let Some(reference) = column.base.as_ref().map_or(first_root, of_base) else { continue };
        if cells[at].state != CellState::Own || cells[reference].variant == cells[at].variant {
            continue;
        }
        let (Some(from), Some(to)) = (content(reference), content(at)) else { continue };
        let bytes = from.as_str().len() + to.as_str().len();
        let key = key.clone();
        let compare = move || {
            let mask = password_mask(key.as_str());
            let from = parse(from.as_str())?;
            let to = mask.after(Some(&from), &parse(to.as_str())?);
            let from = mask.document(&from);
            Some(changes(&parse(&from)?, &parse(&to)?, DOCUMENT_BYTES_MAX))
        };
        let found = compute(ctx, bytes, compare).await?;
        let listed = found.iter().take(DIFFERENCES_MAX).map(|change| CellDifference {
            pointer: preview(&change.path),
            preview: change.value.as_deref().map(preview),
        });
        let cell = &mut cells[at];
        cell.state = CellState::Differs;
        cell.differences = listed.collect();
        cell.difference_count = found.len();
    }
    Ok(())
}
