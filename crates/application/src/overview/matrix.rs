//! The matrix: the keys of a project by its environments.

use super::key_walk::KeyWalk;
use super::{Overview, ProjectPart, preview};
use crate::documents::history;
use crate::error::Error;
use crate::layers::ResolvedConfig;
use crate::ports::Freshness;
use crate::request::{Page, PageRequest, RequestContext};
use domain::{ConfigKey, Content, EnvironmentName, LayerMode, Version};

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
        Self { state, version: None, source: None, variant: None, preview: None }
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
                .and_then(|one| one.link_at(walk.instant.revision, None));
            let base = link.and_then(|link| link.base.clone());
            let is_abstract = link.is_some_and(|link| link.is_abstract);
            columns.push(MatrixColumn { name: reach.id.name.clone(), base, is_abstract });
        }
        let mut rows = Vec::new();
        while let Some(key) = walk.next(rows.len())? {
            let configs = walk.configs(&key).await?;
            let mut cells = cells(&walk, &key, &configs).await?;
            mark_differences(&mut cells, &columns);
            let served = cells
                .iter()
                .zip(&columns)
                .filter(|(cell, column)| !column.is_abstract && cell.state != CellState::NoAccess);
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

async fn cells(
    walk: &KeyWalk<'_>,
    key: &ConfigKey,
    configs: &[Option<ResolvedConfig>],
) -> Result<Vec<MatrixCell>, Error> {
    let (mut cells, mut variants) = (Vec::new(), Vec::<&Option<Content>>::new());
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
        let (layers, is_inherited) = (config.layers.as_deref().unwrap_or_default(), config.is_inherited());
        let shown = if !is_inherited && layers.len() > 1 {
            history::as_of(&walk.view, &id, walk.instant).await?.and_then(|layer| layer.content)
        } else {
            config.content.clone()
        };
        cells.push(MatrixCell {
            state: if is_inherited { CellState::Inherited } else { CellState::Own },
            version: (!is_inherited).then_some(config.version),
            source: layers.first().filter(|_| is_inherited).map(|layer| layer.environment.clone()),
            variant: Some(variant),
            preview: shown.map(|content| preview(content.as_str())),
        });
    }
    Ok(cells)
}

/// Compares each cell that has its own layer with its reference.
fn mark_differences(cells: &mut [MatrixCell], columns: &[MatrixColumn]) {
    let variants: Vec<_> = cells.iter().map(|cell| cell.variant).collect();
    let first_root =
        variants.iter().zip(columns).find_map(|(variant, column)| variant.filter(|_| column.base.is_none()));
    let of_base =
        |base: &EnvironmentName| variants[columns.iter().position(|column| column.name == *base)?];
    for (cell, column) in cells.iter_mut().zip(columns) {
        let reference = column.base.as_ref().map_or(first_root, of_base);
        if cell.state == CellState::Own && reference.is_some() && reference != cell.variant {
            cell.state = CellState::Differs;
        }
    }
}
