//! Bodies of comparisons of environments, and of promotions.

use super::invalid;
use super::patch::diff_operation;
use super::transaction::check_prefix;
use crate::layer::{layer_body, layer_mode_body};
use crate::problem::Problem;
use application::{
    ComparedConfig, ComparedDocument, KeyFilter, Portion, Promote, PromotionStrategy, ResolvedConfig,
    difference_between,
};
use domain::limits::TRANSACTION_OPERATIONS_MAX;
use domain::{ConfigKey, EnvironmentId, EnvironmentName, LayerMode, Message, ProjectName, Revision};
use guardian_api::{
    ComparedConfigBody, ConfigDifferenceBody, DifferenceState, PromotionBody, PromotionStrategyBody,
};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of values that a promotion may exclude.
const EXCLUDED_MAX: usize = 128;

/// How a config differs between the two environments in `names`. Slow for large documents.
pub(crate) fn difference_body(
    config: &ComparedConfig,
    names: [&EnvironmentName; 2],
) -> Result<ConfigDifferenceBody, Problem> {
    let title = |name: &EnvironmentName| format!("{name} {}", config.key);
    let content = |side: &Option<ResolvedConfig>| side.as_ref().and_then(|side| side.content.clone());
    let from = content(&config.from);
    let to = content(&config.to);
    let found = difference_between(
        Some(config.key.as_str()),
        ComparedDocument { title: title(names[0]), content: from.as_ref() },
        ComparedDocument { title: title(names[1]), content: to.as_ref() },
    )?;
    Ok(ConfigDifferenceBody {
        key: config.key.as_str().to_owned(),
        state: match (&config.from, &config.to) {
            (_, None) => DifferenceState::OnlyFrom,
            (None, _) => DifferenceState::OnlyTo,
            _ => DifferenceState::Different,
        },
        from: config.from.as_ref().map(compared_body),
        to: config.to.as_ref().map(compared_body),
        patch: found.patch.iter().map(diff_operation).collect(),
        text: found.text,
        text_truncated: found.truncated,
    })
}

fn compared_body(config: &ResolvedConfig) -> ComparedConfigBody {
    let layers = config.layers.as_ref();
    ComparedConfigBody {
        version: config.version.0,
        layers: layers.map(|layers| layers.iter().map(layer_body).collect()),
        mode: (layers.is_none() && config.mode != LayerMode::Replace).then(|| layer_mode_body(config.mode)),
    }
}

/// Converts the body of a promotion.
pub(crate) fn promotion(
    body: PromotionBody,
    project: &ProjectName,
    portion: Portion,
    message: Message,
) -> Result<Promote, Problem> {
    let environment = |name: &str| -> Result<EnvironmentId, Problem> {
        Ok(EnvironmentId { project: project.clone(), name: EnvironmentName::parse(name)? })
    };

    let has_both_or_neither = body.keys.is_empty() == body.prefix.is_none();
    if has_both_or_neither || body.keys.len() > TRANSACTION_OPERATIONS_MAX {
        let rule = format!("must have 1 to {TRANSACTION_OPERATIONS_MAX} items; or send only prefix");
        return Err(invalid("keys", &rule).with("limit", TRANSACTION_OPERATIONS_MAX));
    }
    check_prefix(body.prefix.as_deref())?;
    if body.exclude.len() > EXCLUDED_MAX {
        let rule = format!("must have at most {EXCLUDED_MAX} items");
        return Err(invalid("exclude", &rule).with("limit", EXCLUDED_MAX));
    }
    if body.keep.len() > TRANSACTION_OPERATIONS_MAX {
        let rule = format!("must have at most {TRANSACTION_OPERATIONS_MAX} items");
        return Err(invalid("keep", &rule).with("limit", TRANSACTION_OPERATIONS_MAX));
    }

    let mut keep: BTreeMap<ConfigKey, BTreeSet<String>> = BTreeMap::new();
    for kept in body.keep {
        keep.entry(ConfigKey::parse(&kept.key)?).or_default().insert(kept.pointer);
    }
    let keys = body.keys.iter().map(|key| ConfigKey::parse(key)).collect::<Result<_, _>>()?;

    Ok(Promote {
        from: environment(&body.from)?,
        to: environment(&body.to)?,
        filter: KeyFilter::new(keys, body.prefix.into_iter().collect()),
        since: body.after_revision.map(Revision),
        strategy: body.strategy.map(|strategy| match strategy {
            PromotionStrategyBody::From => PromotionStrategy::From,
            PromotionStrategyBody::To => PromotionStrategy::To,
            PromotionStrategyBody::Copy => PromotionStrategy::Copy,
        }),
        exclude: body.exclude.into_iter().collect(),
        keep,
        deletes: body.deletes,
        expected: body.expected_revision.map(Revision),
        portion,
        message,
    })
}
