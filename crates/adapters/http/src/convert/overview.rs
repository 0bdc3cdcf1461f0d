//! Bodies of the reads across a project.

use super::history::effective_item;
use application::EffectiveChange;
use application::overview::{
    ActivityEntry, ActivityPosition, AllowedAction, Blame, CellDifference, CellState, FoundConfig,
    MatrixCell, MatrixColumn, MatrixRow, ProjectChanges, ProjectTopic, ReaderEffect, ReaderEffectKind,
    SearchPosition,
};
use domain::{ConfigKey, EnvironmentId, EnvironmentName, ProjectName, Revision};
use guardian_api::{
    ActionItem, ActivityItem, Authored, BlameBody, BlameValueBody, CellDifferenceBody, ChangedKeysBody,
    ChangedValueBody, HistoryItem, MatrixCellBody, MatrixColumnBody, MatrixRowBody, ProjectEventBody,
    ReaderEffectBody, SearchItem, SearchMatchBody, WithEffect,
};
use std::cmp::Reverse;

fn texts<T: ToString>(names: impl IntoIterator<Item = T>) -> Vec<String> {
    names.into_iter().map(|name| name.to_string()).collect()
}

pub(crate) fn column_body(column: &MatrixColumn) -> MatrixColumnBody {
    let base = column.base.as_ref().map(ToString::to_string);
    MatrixColumnBody { name: column.name.to_string(), base, is_abstract: column.is_abstract }
}

pub(crate) fn row_body(row: MatrixRow) -> MatrixRowBody {
    let cells = row.cells.into_iter().map(cell_body).collect();
    MatrixRowBody { key: row.key.to_string(), differs: row.differs, cells }
}

fn cell_body(cell: MatrixCell) -> MatrixCellBody {
    let state = match cell.state {
        CellState::Own => "own",
        CellState::Differs => "differs",
        CellState::Inherited => "inherited",
        CellState::Missing => "missing",
        CellState::Hidden => "hidden",
        CellState::NoAccess => "no_access",
    };
    let difference = |CellDifference { pointer, preview }| CellDifferenceBody { pointer, preview };
    MatrixCellBody {
        state: state.to_owned(),
        version: cell.version.map(|version| version.0),
        source: cell.source.map(|name| name.to_string()),
        variant: cell.variant,
        preview: cell.preview,
        differences: cell.differences.into_iter().map(difference).collect(),
        difference_count: (cell.state == CellState::Differs).then_some(cell.difference_count),
    }
}

pub(crate) fn search_item(found: FoundConfig) -> SearchItem {
    let matches = found.values.into_iter().map(|value| SearchMatchBody {
        environments: texts(value.environments),
        pointer: value.pointer,
        line: value.line.map(|line| line as u64),
        preview: value.preview,
    });
    SearchItem {
        key: found.key.to_string(),
        key_matches: found.key_matches,
        environments: texts(found.environments),
        matches: matches.collect(),
        more: found.has_more,
    }
}

pub(crate) fn activity_item(change: &EffectiveChange) -> ActivityItem {
    let (key, base) = match change {
        EffectiveChange::Layer(layer) => (Some(layer.id.key.to_string()), None),
        EffectiveChange::Base { link, .. } => (None, link.base.as_ref().map(ToString::to_string)),
    };
    ActivityItem { change: effective_item(change), key, base }
}

/// Adds the effect of each entry to its item.
pub(crate) fn with_effects<T>(items: Vec<T>, entries: Vec<ActivityEntry>) -> Vec<WithEffect<T>> {
    let effects = entries.into_iter().map(|entry| entry.effect.map(effect_body));
    items.into_iter().zip(effects).map(|(item, effect)| WithEffect::new(item, effect)).collect()
}

fn effect_body(effect: ReaderEffect) -> ReaderEffectBody {
    let kind = match effect.kind {
        ReaderEffectKind::Created => "created",
        ReaderEffectKind::Changed => "changed",
        ReaderEffectKind::Removed => "removed",
        ReaderEffectKind::Inherited => "inherited",
        ReaderEffectKind::Unchanged => "unchanged",
    };
    let values = effect
        .values
        .into_iter()
        .map(|value| ChangedValueBody::new(value.pointer, value.before, value.after));
    ReaderEffectBody::new(kind.to_owned(), values.collect(), effect.value_count)
}

/// The position within its project as text, for a page token. No name has a space.
pub(crate) fn position_text(ActivityPosition { revision, environment, key }: &ActivityPosition) -> String {
    format!("{} {} {}", revision.0, environment.name, key.as_ref().map_or("", ConfigKey::as_str))
}

pub(crate) fn position(project: &ProjectName, text: &str) -> Option<ActivityPosition> {
    let ((revision, environment), key) =
        text.rsplit_once(' ').and_then(|(head, key)| Some((head.split_once(' ')?, key)))?;
    Some(ActivityPosition {
        revision: Reverse(Revision(revision.parse().ok()?)),
        environment: EnvironmentId {
            project: project.clone(),
            name: EnvironmentName::parse(environment).ok()?,
        },
        key: if key.is_empty() { None } else { Some(ConfigKey::parse(key).ok()?) },
    })
}

pub(crate) fn feed_position_text(position: &ActivityPosition) -> String {
    format!("{} {}", position.environment.project, position_text(position))
}

pub(crate) fn feed_position(text: &str) -> Option<ActivityPosition> {
    let (project, rest) = text.split_once(' ')?;
    position(&ProjectName::parse(project).ok()?, rest)
}

pub(crate) fn search_position_text((project, key): &SearchPosition) -> String {
    format!("{project} {key}")
}

pub(crate) fn search_position(text: &str) -> Option<SearchPosition> {
    let (project, key) = text.split_once(' ')?;
    Some((ProjectName::parse(project).ok()?, ConfigKey::parse(key).ok()?))
}

pub(crate) fn blame_body(blame: Blame, changes: Vec<Authored<HistoryItem>>) -> BlameBody {
    let values = blame.values.into_iter().map(|value| BlameValueBody {
        pointer: value.pointer,
        preview: value.preview,
        environment: value.environment.to_string(),
        change: value.change,
    });
    BlameBody { values: values.collect(), changes, more: blame.has_more }
}

pub(crate) fn event_body(changes: ProjectChanges) -> ProjectEventBody {
    let configs = changes.configs.into_iter().map(|changed| ChangedKeysBody {
        environment: changed.environment.to_string(),
        keys: changed.keys.map(texts),
    });
    let topics = changes.topics.iter().map(|topic| match topic {
        ProjectTopic::Project => "project",
        ProjectTopic::Environments => "environments",
        ProjectTopic::Schemas => "schemas",
    });
    ProjectEventBody { revision: changes.revision.0, configs: configs.collect(), topics: texts(topics) }
}

pub(crate) fn action_item(action: AllowedAction) -> ActionItem {
    let permission = action.permission.as_str().to_owned();
    ActionItem { permission, allowed: action.refusal.is_none(), reason: action.refusal }
}
