//! Finds the keys that a change removes although a program uses them. Unless the change names them, that refuses it.

use super::words::ShortList;
use crate::commit::{ChangeWarning, WarningCode};
use crate::error::{Error, Hazard};
use crate::last_use::{ConfigUses, LastUse, UnknownUse, UseState};
use crate::request::RequestContext;
use domain::{ConfigId, State};

/// A config that exists before a change, and not after it.
pub(super) struct RemovedConfig {
    pub(super) id: ConfigId,
    pub(super) is_readable: bool,
}

/// `removed` are configs of one project. With `refuses`, a key in use is an error instead of a warning.
pub(super) async fn examine_removals(
    ctx: &RequestContext,
    uses: &ConfigUses,
    state: &State,
    removed: &[RemovedConfig],
    refuses: bool,
) -> Result<Vec<ChangeWarning>, Error> {
    let ids = || removed.iter().map(|config| &config.id);
    let by_key = |one: &&ConfigId, other: &&ConfigId| one.key.cmp(&other.key);
    let ends = ids().min_by(by_key).zip(ids().max_by(by_key));
    let Some((first, last)) = ends.filter(|_| uses.is_recording()) else { return Ok(Vec::new()) };
    let Some(known) = uses.known(ctx, &first.project, &first.key, &last.key).await else {
        let message =
            "it is unknown whether the removed keys are in use, because the database does not answer";
        if refuses {
            return Err(Error::unsafe_change(Hazard::InUse, None, message));
        }
        return Ok(vec![ChangeWarning::new(WarningCode::Incomplete, message)]);
    };

    let mut in_use = Vec::new();
    let mut unknown = ShortList::default();
    let mut hides_use = false;
    for RemovedConfig { id, is_readable } in removed {
        match known.of(state, id) {
            Some(LastUse { state: UseState::Used, .. }) if !is_readable => hides_use = true,
            Some(LastUse { state: UseState::Used, day: Some(day) }) => {
                in_use.push((id, describe_use(id, known.today.0 - day.0)));
            }
            Some(LastUse { state: UseState::Unknown(UnknownUse::Bulk | UnknownUse::NewRecord), .. })
                if *is_readable =>
            {
                unknown.push(format!("{}/{}", id.environment, id.key));
            }
            _ => {}
        }
    }

    if refuses && (hides_use || !in_use.is_empty()) {
        let listed: ShortList = in_use.iter().map(|(_, text)| text.clone()).collect();
        let hidden = || "a key in use from an environment that you may not read".to_owned();
        let cause = format!("this removes {}", listed.text().unwrap_or_else(hidden));
        return Err(Error::unsafe_change(Hazard::InUse, in_use.first().map(|(id, _)| *id), cause));
    }

    let warning =
        |(id, text)| ChangeWarning::new(WarningCode::KeyInUse, format!("this removes {text}")).about(id);
    let mut warnings: Vec<_> = in_use.into_iter().map(warning).collect();

    // Silence would say that these are unused.
    let mut gaps = Vec::new();
    gaps.extend(
        unknown.text().map(|keys| format!("it is unknown whether a program uses what this removes: {keys}")),
    );
    if removed.iter().any(|config| !config.is_readable) && removed.iter().any(|config| config.is_readable) {
        let reason = "you may not read every environment that inherits a removed key";
        gaps.push(format!("warnings may be missing, because {reason}"));
    }
    warnings.extend(gaps.into_iter().map(|gap| ChangeWarning::new(WarningCode::Incomplete, gap)));
    Ok(warnings)
}

fn describe_use(id: &ConfigId, days_ago: i64) -> String {
    let when = match days_ago {
        ..=0 => "today".to_owned(),
        1 => "yesterday".to_owned(),
        days => format!("{days} days ago"),
    };
    format!("{} from {}, where a program used it {when}", id.key, id.environment)
}
