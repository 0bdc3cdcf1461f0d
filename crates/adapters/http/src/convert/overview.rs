//! Bodies of the reads across a project.

use super::history::effective_item;
use application::EffectiveChange;
use application::overview::{
    ActivityPosition, AllowedAction, Blame, CellDifference, CellState, FoundConfig, MatrixCell, MatrixColumn,
    MatrixRow, ProjectChanges, ProjectTopic,
};
use domain::{ConfigKey, EnvironmentName, Revision};
use guardian_api::{
    ActionItem, ActivityItem, Authored, BlameBody, BlameValueBody, CellDifferenceBody, ChangedKeysBody,
    HistoryItem, MatrixCellBody, MatrixColumnBody, MatrixRowBody, ProjectEventBody, SearchItem,
    SearchMatchBody,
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

/// The position as text, for a page token. No name has a space.
pub(crate) fn position_text(ActivityPosition { revision, environment, key }: &ActivityPosition) -> String {
    format!("{} {environment} {}", revision.0, key.as_ref().map_or("", ConfigKey::as_str))
}

pub(crate) fn position(text: &str) -> Option<ActivityPosition> {
    let ((revision, environment), key) =
        text.rsplit_once(' ').and_then(|(head, key)| Some((head.split_once(' ')?, key)))?;
    Some(ActivityPosition {
        revision: Reverse(Revision(revision.parse().ok()?)),
        environment: EnvironmentName::parse(environment).ok()?,
        key: if key.is_empty() { None } else { Some(ConfigKey::parse(key).ok()?) },
    })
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
