//! Carries a kill, and its end, to the environments that inherit a flag but have a rule of their own.

use super::kill::KillSwitch;
use super::object::TextObject;
use super::summary::TARGETING;
use crate::change::ReviewArgs;
use crate::config::update::ConfigUpdate;
use crate::optional_read::unless_refused;
use crate::output::note;
use futures_util::{StreamExt as _, TryStreamExt as _};
use guardian_client::api::{
    BindingField, Document, EnvironmentBody, ExpectedVersion, LayerModeBody, TransactionOperationBody,
    TransactionOperationKind, operations,
};
use guardian_client::{EnvironmentClient, ProjectClient};
use guardian_toolkit::failure::Result;
use std::future::ready;

/// How many versions of the base are searched for its kill.
const VERSIONS_MAX: usize = 100;

/// The environments that inherit from `base`, each after its own base. None if the caller may not list them.
pub async fn names(project: &ProjectClient, base: &str) -> Result<Vec<String>> {
    let listed = project.request(operations::list_environments()).pages().all().await;
    let mut others: Vec<EnvironmentBody> = unless_refused(listed)?.unwrap_or_default();
    let mut found = Vec::new();
    let mut bases = vec![base.to_owned()];
    while let Some(base) = bases.pop() {
        for heir in others.extract_if(.., |other| other.base.as_ref() == Some(&base)) {
            bases.push(heir.name.clone());
            found.push(heir.name);
        }
    }
    Ok(found)
}

/// The writes that make the readable layers follow `wanted`, the definition of the base with or without a kill.
pub async fn followers(
    project: &ProjectClient,
    base: &EnvironmentClient,
    key: &str,
    wanted: &TextObject,
    reading: &ReviewArgs,
) -> Result<Vec<TransactionOperationBody>> {
    let kill = KillSwitch::of(wanted);
    let mut operators = wanted.object(TARGETING);
    let mut operations = Vec::new();

    // A failed read must not hold a kill back. The look at the result reports what the kill has missed.
    for name in names(project, base.name()).await.unwrap_or_default() {
        let heir = project.environment(&name);
        let Ok(update) = ConfigUpdate::read(&heir, key, None, reading).await else { continue };
        if !update.config.meta.layers.iter().flatten().any(|layer| layer.environment == base.name()) {
            continue;
        }
        let Some(layer) = update.own_layer().await? else { continue };
        let mut layer = TextObject::of(&layer)?;

        match (&kill, KillSwitch::of(&layer)) {
            (Some(kill), None) if layer.get(TARGETING).is_some() => {
                let flag = TextObject::of(&update.config.content)?;
                let Ok(own) = KillSwitch::new(&flag, Some(&kill.variant)) else { continue };
                own.begin_in(&mut layer);
                operations.push(put(&update, &layer.text()));
            }
            (None, Some(own)) if was_written_with(&heir, base, key).await => {
                own.end_in(&mut layer, &operators);
                operations.push(put(&update, &layer.text()));
            }
            // The look at the result of any other change says this.
            (None, Some(_)) if reading.at.is_some() => {
                note(&format!(
                    "warning: {key} stays killed in {name}; schedule `guardian flag on` there too"
                ));
            }
            _ => {}
        }

        // An heir of this environment comes later, and the end of its kill must override these operators too.
        for (operator, operands) in layer.object(TARGETING).members() {
            operators.set(operator, operands);
        }
    }
    Ok(operations)
}

/// Whether one transaction wrote the layer and the base. A kill that the environment got separately must stay.
async fn was_written_with(heir: &EnvironmentClient, base: &EnvironmentClient, key: &str) -> bool {
    // The change of a segment also writes several layers at once.
    let mut own = heir.history(key).try_filter(|version| ready(version.refreshed_segments.is_empty()));
    let Some(Ok(last)) = own.next().await else { return false };
    let versions: Vec<_> = base.history(key).take(VERSIONS_MAX).try_collect().await.unwrap_or_default();
    versions.iter().any(|version| version.revision == last.revision)
}

/// The operation that writes the own layer, unless it has changed since it was read.
pub fn put(update: &ConfigUpdate<'_>, layer: &str) -> TransactionOperationBody {
    let meta = &update.config.meta;
    let mode = if update.is_merged() { LayerModeBody::Merge } else { LayerModeBody::Replace };
    TransactionOperationBody {
        op: TransactionOperationKind::Put,
        environment: meta.environment.clone(),
        key: meta.key.clone(),
        expected_version: ExpectedVersion::Number(meta.version),
        expected_etag: None,
        content: Some(Document::from_checked(layer.into())),
        schema: BindingField::Missing,
        mode: meta.layers.is_some().then_some(mode),
        inherit_schema: false,
    }
}
