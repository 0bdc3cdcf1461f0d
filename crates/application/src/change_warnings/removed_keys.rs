//! Warns of keys that a change removes although a program uses them.

use super::words::ShortList;
use crate::commit::{ChangeWarning, WarningCode};
use crate::last_use::{ConfigUses, LastUse, UnknownUse, UseState};
use crate::request::RequestContext;
use domain::{ConfigId, State};

/// `removed` are configs of one project that exist in the state, and that the caller may read.
pub(super) async fn removal_warnings(
    ctx: &RequestContext,
    uses: &ConfigUses,
    state: &State,
    removed: &[ConfigId],
) -> Vec<ChangeWarning> {
    let by_key = |one: &&ConfigId, other: &&ConfigId| one.key.cmp(&other.key);
    let ends = removed.iter().min_by(by_key).zip(removed.iter().max_by(by_key));
    let Some((first, last)) = ends.filter(|_| uses.is_recording()) else { return Vec::new() };
    let Some(known) = uses.known(ctx, &first.project, &first.key, &last.key).await else {
        let message =
            "it is unknown whether the removed keys are in use, because the database does not answer";
        return vec![ChangeWarning::new(WarningCode::Incomplete, message)];
    };

    let warning = |id: &ConfigId| {
        let LastUse { state: UseState::Used, day: Some(day) } = known.of(state, id)? else { return None };
        let when = match known.today.0 - day.0 {
            ..=0 => "today".to_owned(),
            1 => "yesterday".to_owned(),
            days => format!("{days} days ago"),
        };
        let message =
            format!("this removes {} from {}, where a program used it {when}", id.key, id.environment);
        Some(ChangeWarning::new(WarningCode::KeyInUse, message).about(id))
    };
    let mut warnings: Vec<_> = removed.iter().filter_map(warning).collect();

    // Silence would say that these are unused.
    let is_unknown = |id: &&ConfigId| {
        let state = known.of(state, id).map(|last_use| last_use.state);
        matches!(state, Some(UseState::Unknown(UnknownUse::Bulk | UnknownUse::NewRecord)))
    };
    let unknown: ShortList =
        removed.iter().filter(is_unknown).map(|id| format!("{}/{}", id.environment, id.key)).collect();
    warnings.extend(unknown.text().map(|keys| {
        ChangeWarning::new(
            WarningCode::Incomplete,
            format!("it is unknown whether a program uses what this removes: {keys}"),
        )
    }));
    warnings
}
