//! Bodies of dry runs.

use super::document;
use super::patch::diff_operation;
use application::Effect;
use domain::ConfigId;
use guardian_api::{ConfigNameBody, DryRunAnswer, DryRunBody, EffectBody};

/// The response of a dry run with these effects.
pub(crate) fn dry_run_answer<B>(body: B, effects: &[Effect], unbound: &[ConfigId]) -> DryRunAnswer<B> {
    let effects = effects.iter().map(effect_body).collect();
    let unbound = config_names(unbound);
    DryRunAnswer { body, dry_run: DryRunBody { dry_run: true, effects, unbound } }
}

pub(crate) fn config_names(ids: &[ConfigId]) -> Vec<ConfigNameBody> {
    let name = |id: &ConfigId| ConfigNameBody {
        environment: id.environment.as_str().to_owned(),
        key: id.key.as_str().to_owned(),
    };
    ids.iter().map(name).collect()
}

pub(crate) fn effect_body(effect: &Effect) -> EffectBody {
    EffectBody {
        action: effect.action.name().to_owned(),
        kind: effect.kind.name().to_owned(),
        name: effect.name.clone(),
        from_version: effect.from_version.map(|version| version.0),
        to_version: effect.to_version.map(|version| version.0),
        before: effect.before.as_ref().map(document),
        after: effect.after.as_ref().map(document),
        patch: effect.difference.as_ref().map(|found| found.patch.iter().map(diff_operation).collect()),
        text: match effect.unreadable {
            0 => effect.difference.as_ref().map(|found| found.text.clone()),
            count => Some(format!("inherited documents that change and that you may not read: {count}")),
        },
        truncated: effect.difference.as_ref().is_some_and(|found| found.truncated).then_some(true),
        too_large: effect.is_too_large.then_some(true),
        unbound: effect.unbound.then_some(true),
    }
}
