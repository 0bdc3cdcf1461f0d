//! Bodies of configs. Documents are passed unchanged, byte for byte.

use super::{document, invalid};
use crate::layer::{layer_body, layer_mode_body};
use crate::problem::Problem;
use crate::times::rfc3339;
use application::{KeyFilter, ResolvedConfig, WrittenConfig, compact};
use domain::limits::{DOCUMENT_BYTES_MAX, SECRETS_PER_CONFIG_MAX};
use domain::{
    Binding, BindingChange, ChangeKind, Config, ConfigKey, Content, LayerMode, SchemaName, SchemaRef,
    SchemaVersion, SecretForm, SecretPlace,
};
use guardian_api::{
    BindingField, BindingsBody, BoundConfigBody, ConfigBody, ConfigItem, ConfigMeta, Document, LayerModeBody,
    SchemaRefBody,
};

pub(crate) fn layer_mode(body: LayerModeBody) -> LayerMode {
    match body {
        LayerModeBody::Replace => LayerMode::Replace,
        LayerModeBody::Merge => LayerMode::Merge,
        LayerModeBody::Hide => LayerMode::Hide,
    }
}

/// The document of a write. With the mode `hide`, it must be absent or `null`.
pub(crate) fn layer_content(
    field: &str,
    mode: Option<LayerMode>,
    text: Option<&Document>,
) -> Result<Content, Problem> {
    let places =
        text.map(|text| secret_places(text.secrets(), text.unseal())).transpose()?.unwrap_or_default();

    if mode == Some(LayerMode::Hide) {
        if !places.is_empty() {
            return Err(invalid("secrets", "and unseal cannot be combined with the mode hide"));
        }
        let is_none = text.is_none_or(|text| text.as_str().trim() == "null");
        return if is_none {
            Ok(Content::empty())
        } else {
            Err(invalid(field, "must be null to hide a config"))
        };
    }

    let text = text.ok_or_else(|| invalid(field, "is missing"))?;
    Ok(compact("content", text.as_str(), DOCUMENT_BYTES_MAX)?.with_secrets(places))
}

/// The places that a write seals and unseals.
pub(crate) fn secret_places(secrets: &[String], unseal: &[String]) -> Result<Vec<SecretPlace>, Problem> {
    let mut places = Vec::new();
    for (field, pointers, form) in
        [("secrets", secrets, SecretForm::Open), ("unseal", unseal, SecretForm::Unsealing)]
    {
        if pointers.len() > SECRETS_PER_CONFIG_MAX {
            return Err(invalid(field, &format!("must have at most {SECRETS_PER_CONFIG_MAX} items"))
                .with("limit", SECRETS_PER_CONFIG_MAX));
        }
        places.extend(
            pointers.iter().map(|pointer| SecretPlace { pointer: pointer.clone(), form: form.clone() }),
        );
    }
    Ok(places)
}

/// The change to the binding of a config.
pub(crate) fn binding_change(body: BindingField, inherits: bool) -> Result<BindingChange, Problem> {
    Ok(match body {
        BindingField::Missing if inherits => BindingChange::Inherit,
        _ if inherits => return Err(invalid("inherit_schema", "cannot be combined with schema")),
        BindingField::Missing => BindingChange::Keep,
        BindingField::Null => BindingChange::Set(None),
        BindingField::Named(binding) => BindingChange::Set(Some(Binding {
            schema: SchemaName::parse(&binding.name)?,
            pinned: binding.version.map(SchemaVersion),
        })),
    })
}

/// Maximum number of keys and prefixes that select the configs of a binding.
const SELECTORS_MAX: usize = 128;

/// The affected configs and their new binding.
pub(crate) fn bindings(body: BindingsBody) -> Result<(KeyFilter, Option<Binding>), Problem> {
    let count = body.keys.len() + body.prefixes.len();
    if count == 0 || count > SELECTORS_MAX {
        let rule = format!("and prefixes must have 1 to {SELECTORS_MAX} items together");
        return Err(invalid("keys", &rule).with("limit", SELECTORS_MAX));
    }

    let keys = body.keys.iter().map(|key| ConfigKey::parse(key)).collect::<Result<_, _>>()?;
    if let Some(at) = body.prefixes.iter().position(|prefix| !ConfigKey::is_prefix(prefix)) {
        let rule = format!("must match {}", ConfigKey::PREFIX_PATTERN);
        return Err(invalid(format!("prefixes[{at}]"), &rule));
    }
    let filter = KeyFilter::new(keys, body.prefixes.into_iter().collect());

    match binding_change(body.schema, false)? {
        BindingChange::Set(binding) => Ok((filter, binding)),
        BindingChange::Keep | BindingChange::Inherit => Err(invalid("schema", "is missing")),
    }
}

pub(crate) fn bound_item(config: &Config) -> BoundConfigBody {
    let pinned = config.binding.as_ref().and_then(|binding| binding.pinned);
    BoundConfigBody {
        environment: config.id.environment.as_str().to_owned(),
        key: config.id.key.as_str().to_owned(),
        version: config.version.0,
        revision: config.revision.0,
        pinned_version: pinned.map(|version| version.0),
    }
}

pub(crate) fn schema_ref_body(schema: &SchemaRef) -> SchemaRefBody {
    SchemaRefBody { name: schema.name.as_str().to_owned(), version: schema.version.0 }
}

fn config_meta(config: &ResolvedConfig) -> ConfigMeta {
    ConfigMeta {
        project: config.id.project.as_str().to_owned(),
        environment: config.id.environment.as_str().to_owned(),
        key: config.id.key.as_str().to_owned(),
        version: config.version.0,
        revision: config.revision.0,
        schema: config.schema.as_ref().map(schema_ref_body),
        message: config.message.as_str().to_owned(),
        created_at: rfc3339(config.created_at),
        updated_at: rfc3339(config.at),
        updated_by: config.by.to_string(),
        layers: config.layers.as_ref().map(|layers| layers.iter().map(layer_body).collect()),
        inherited: config.is_inherited().then_some(true),
        mode: (config.layers.is_none() && config.mode != LayerMode::Replace)
            .then(|| layer_mode_body(config.mode)),
    }
}

/// The body of a config with its document; fails if there is no document.
pub(crate) fn config_body(config: &ResolvedConfig) -> Result<ConfigBody, Problem> {
    let content = match &config.content {
        Some(content) => document(content),
        None if config.mode == LayerMode::Hide => Document::from_checked("null".into()),
        None => return Err(Problem::internal("the config has no document")),
    };
    Ok(ConfigBody { meta: config_meta(config), content, unchanged: None })
}

/// The body of the response to a change.
pub(crate) fn written_body(written: &WrittenConfig) -> Result<ConfigBody, Problem> {
    let unchanged = written.unchanged.then_some(true);
    Ok(ConfigBody { unchanged, ..config_body(&written.document.item)? })
}

/// A list item, with or without its document.
pub(crate) fn config_item(config: &ResolvedConfig, with_content: bool) -> ConfigItem {
    let content = config.content.as_ref().filter(|_| with_content).map(document);
    let deleted = (config.kind == ChangeKind::Delete).then_some(true);
    ConfigItem { meta: config_meta(config), content, deleted }
}
