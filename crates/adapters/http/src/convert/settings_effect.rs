//! Shows reviewers what a change request does besides changing documents, as the diff of a small document.

use super::policy::rules_body;
use super::schema::mode_body;
use crate::layer::layer_mode_body;
use crate::problem::Problem;
use application::{ComparedDocument, Effect, EffectAction, ResourceKind, difference_between};
use domain::{
    Binding, BindingChange, Command, ConfigWrite, Content, Description, EnvironmentName, LayerMode,
    Operation, Project, Quotas, Retention, State,
};
use serde::Serialize;
use serde_json::{Map, Value};

const DAY_MS: i64 = 24 * 60 * 60 * 1000;

/// The kind and the name of a thing, and its settings before and after.
type SettingsChange = (ResourceKind, String, Option<Value>, Option<Value>);

/// `state` is the state that the command would change; without it, only the proposed settings are shown.
pub(super) fn settings_effect(command: &Command, state: Option<&State>) -> Result<Option<Effect>, Problem> {
    let Some((kind, name, before, after)) = settings(command, state) else { return Ok(None) };
    // A deletion is an effect even if there are no earlier settings to show.
    if before == after && after.is_some() {
        return Ok(None);
    }

    let content =
        |value: Option<Value>| value.map(|value| Content::from_compact(&value.to_string())).transpose();
    let before = content(before).map_err(Problem::internal)?;
    let after = content(after).map_err(Problem::internal)?;
    let side = |title: &str, content| ComparedDocument { title: title.to_owned(), content };
    let difference = difference_between(
        None,
        side(if state.is_some() { "present" } else { "not recorded" }, before.as_ref()),
        side("proposed", after.as_ref()),
    )?;

    let action = match (&before, &after) {
        (_, None) => EffectAction::Delete,
        (None, _) if state.is_some() => EffectAction::Create,
        _ => EffectAction::Update,
    };
    Ok(Some(Effect {
        action,
        kind,
        name,
        from_version: None,
        to_version: None,
        before,
        after,
        difference: Some(difference),
        is_too_large: false,
        unbound: false,
        unreadable: 0,
    }))
}

fn settings(command: &Command, state: Option<&State>) -> Option<SettingsChange> {
    let environment = |id| {
        let found = state?.environment(id)?;
        Some(environment_settings(found.is_abstract(), found.base(), &found.description))
    };
    let project = |name| state?.project(name);

    Some(match command {
        Command::Policy(new) => {
            let old =
                state.and_then(|state| state.policy(&new.id)).map(|old| body_value(&rules_body(&old.rules)));
            (
                ResourceKind::Policy,
                new.id.to_string(),
                old,
                new.rules.as_ref().map(|new| body_value(&rules_body(new))),
            )
        }
        Command::CreateEnvironment { id } => {
            (ResourceKind::Environment, id.to_string(), None, Some(object([])))
        }
        Command::DefineEnvironment(new) => {
            let after = environment_settings(new.is_abstract, new.base.as_ref(), &new.description);
            (ResourceKind::Environment, new.id.to_string(), environment(&new.id), Some(after))
        }
        Command::DeleteEnvironment { id } => {
            (ResourceKind::Environment, id.to_string(), environment(id), None)
        }
        Command::ChangeProject(new) => {
            let shown = |name: Option<&domain::DisplayName>,
                         quotas: Option<Quotas>,
                         retention: Option<Retention>| {
                let days = |retention: Retention| retention.age_ms().map(|ms| ms / DAY_MS);
                let retention = retention.map(|retention| {
                    object([("age_days", days(retention).into()), ("versions", retention.versions().into())])
                });
                let all = [
                    (
                        "display_name",
                        new.display_name.as_ref().map(|_| name.map(domain::DisplayName::as_str).into()),
                    ),
                    ("quotas", new.quotas.map(|_| quotas.map(quota_settings).into())),
                    ("retention", new.retention.map(|_| Value::from(retention))),
                ];
                all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect::<Value>()
            };
            let old = |old: &Project| shown(Some(&old.display_name), Some(old.quotas), Some(old.retention));
            let after = shown(new.display_name.as_ref(), new.quotas, new.retention);
            (ResourceKind::Project, new.name.to_string(), project(&new.name).map(old), Some(after))
        }
        Command::DeleteProject { name } => (ResourceKind::Project, name.to_string(), None, None),
        Command::SetPurgePolicy { project: name, after_ms } => {
            let shown = |ms: Option<i64>| object([("purge_after_days", ms.map(|ms| ms / DAY_MS).into())]);
            (
                ResourceKind::Project,
                name.to_string(),
                project(name).map(|old| shown(old.purge_after_ms)),
                Some(shown(*after_ms)),
            )
        }
        // The names stay out, because a reader of the project need not be a reader of its configs.
        Command::PurgeDeleted(purge) => {
            let shown = |count: usize| Some(object([("deleted_configs_purged_with_history", count.into())]));
            (ResourceKind::Project, purge.project.to_string(), shown(0), shown(purge.configs.len()))
        }
        Command::UpdateSchema(new) => {
            let shown = |mode| object([("mode", body_value(&mode_body(mode)))]);
            let old = state.and_then(|state| state.schema(&new.id)).map(|old| shown(old.mode));
            (ResourceKind::Schema, format!("{} (mode)", new.id), old, Some(shown(new.mode?)))
        }
        Command::PutConfig { write, .. } => return forms([write], state),
        Command::Transact { operations, .. } => {
            let writes = operations.iter().filter_map(|operation| {
                if let Operation::Put(write) = operation { Some(write) } else { None }
            });
            return forms(writes, state);
        }
        _ => return None,
    })
}

fn environment_settings(
    is_abstract: bool,
    base: Option<&EnvironmentName>,
    description: &Description,
) -> Value {
    object([
        ("abstract", is_abstract.into()),
        ("base", base.map(EnvironmentName::as_str).into()),
        ("description", description.as_str().into()),
    ])
}

/// The four basic quotas are shown even if they are not set.
fn quota_settings(quotas: Quotas) -> Value {
    let Quotas {
        documents,
        bytes,
        api_keys,
        watchers,
        history_bytes,
        history_versions,
        schema_versions,
        schema_bytes,
        effective_documents,
    } = quotas;
    let always = [("documents", documents), ("bytes", bytes), ("api_keys", api_keys), ("watchers", watchers)];
    let if_set = [
        ("history_bytes", history_bytes),
        ("history_versions", history_versions),
        ("schema_versions", schema_versions),
        ("schema_bytes", schema_bytes),
        ("effective_documents", effective_documents),
    ];
    always.into_iter().chain(if_set.into_iter().filter(|(_, limit)| limit.is_some())).collect()
}

fn object<const N: usize>(members: [(&str, Value); N]) -> Value {
    members.into_iter().collect()
}

/// For bodies of the API only: the stored form of a domain type must not be shown.
fn body_value(body: &impl Serialize) -> Value {
    serde_json::to_value(body).expect("the keys of a body are strings")
}

/// The bindings and modes that the writes change. A removed binding changes no document, and still matters.
fn forms<'a>(
    writes: impl IntoIterator<Item = &'a ConfigWrite>,
    state: Option<&State>,
) -> Option<SettingsChange> {
    let named = |binding: Option<&Binding>| {
        Value::from(binding.map(|binding| {
            binding.pinned.map_or_else(|| binding.schema.to_string(), |at| format!("{}@{at}", binding.schema))
        }))
    };

    let mut before = Map::new();
    let mut after = Map::new();
    let mut project = None;
    for write in writes {
        let old = state.and_then(|state| state.config(&write.id));
        let name = format!("{}/{}", write.id.environment, write.id.key);
        let was = old.map_or(Value::Null, |old| {
            if old.inherits_binding { Value::from("(inherited)") } else { named(old.binding.as_ref()) }
        });
        let schema = match &write.binding {
            BindingChange::Keep => was.clone(),
            BindingChange::Set(binding) => named(binding.as_ref()),
            BindingChange::Inherit => Value::from("(inherited)"),
        };

        // A new layer that unbinds an inherited config differs from none, although both have no binding of their own.
        let inherited = state.filter(|_| old.is_none()).and_then(|state| state.stack(&write.id).binding());
        let was = if inherited.is_some() && write.binding != BindingChange::Keep {
            Value::from("(inherited)")
        } else {
            was
        };

        let mode = old.map_or(LayerMode::Replace, |old| old.mode);
        if was != schema || (old.is_some() && mode != write.mode) {
            let shown = |mode| body_value(&layer_mode_body(mode));
            before.insert(
                name.clone(),
                object([("mode", old.map(|old| shown(old.mode)).into()), ("schema", was)]),
            );
            after.insert(name, object([("mode", shown(write.mode)), ("schema", schema)]));
            project = Some(&write.id.project);
        }
    }

    Some((
        ResourceKind::Project,
        format!("{} (bindings and modes)", project?),
        state.map(|_| before.into()),
        Some(after.into()),
    ))
}
