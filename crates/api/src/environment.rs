//! Bodies of environments and layers.

use crate::members::present;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A new environment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"name": "production"})))]
#[serde(deny_unknown_fields)]
pub struct NewEnvironment {
    /// The name in paths; it cannot be changed.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub name: String,
    /// The environment whose configs are inherited. The caller must be allowed to read all of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub base: Option<String>,
    /// `true`: the environment is only a base. Its documents may be incomplete: they are not validated, and an API key
    /// of the project can read them only if its scope names the environment.
    #[serde(default, rename = "abstract", skip_serializing_if = "Option::is_none")]
    pub is_abstract: Option<bool>,
    /// The description, at most 1000 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub description: Option<String>,
    /// `true` declines the automatic policy that an environment gets if a word of its name is `prod`, `production`, `prd`
    /// or `live`, and no other is `pre` or `non`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unprotected: Option<bool>,
}

/// A change to an environment; omitted fields do not change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(min_properties = 1, example = json!({"base": "default"})))]
#[serde(deny_unknown_fields)]
pub struct EnvironmentChange {
    /// The environment whose configs are inherited; `null` removes the base.
    #[serde(default, skip_serializing_if = "BaseField::is_missing")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, max_length = 63,
        pattern = "name"))]
    pub base: BaseField,
    /// Whether the environment is only a base.
    #[serde(
        default,
        rename = "abstract",
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(value_type = bool, required = false))]
    pub is_abstract: Option<bool>,
    /// The description, at most 1000 bytes.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = String, required = false, max_length = 1000,
        pattern = "text"))]
    pub description: Option<String>,
}

/// The `base` member of a change.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum BaseField {
    /// Absent.
    #[default]
    Missing,
    /// `null`.
    Null,
    /// An environment.
    Named(String),
}

impl BaseField {
    /// Whether the member is absent.
    pub fn is_missing(&self) -> bool {
        matches!(self, Self::Missing)
    }
}

impl Serialize for BaseField {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Missing | Self::Null => serializer.serialize_none(),
            Self::Named(name) => serializer.serialize_str(name),
        }
    }
}

impl<'de> Deserialize<'de> for BaseField {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Option::deserialize(deserializer)?.map_or(Self::Null, Self::Named))
    }
}

/// An environment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"project": "demo", "name": "staging", "created_at": "2026-11-20T08:00:00.000Z", "revision": 12})))]
pub struct EnvironmentBody {
    /// The owning project.
    pub project: String,
    /// The name in paths.
    pub name: String,
    /// When the environment was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The revision that created the environment.
    pub revision: u64,
    /// The environment whose configs are inherited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<String>,
    /// `true` if the environment is only a base.
    #[serde(default, rename = "abstract", skip_serializing_if = "Option::is_none")]
    pub is_abstract: Option<bool>,
    /// The description.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
}

/// How a layer combines with the base's document: `replace` is a whole document, `merge` is a merge patch (RFC 7396),
/// and `hide` removes the config from the environment.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum LayerModeBody {
    /// The content is the whole document.
    Replace,
    /// The content is a merge patch (RFC 7396) for the base's document.
    Merge,
    /// The environment does not have the config, although its base does. There is no content.
    Hide,
}

/// A layer of a document.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct LayerBody {
    /// The environment of the layer.
    pub environment: String,
    /// The version of the layer.
    pub version: u64,
    /// How the layer combines with the layers below.
    pub mode: LayerModeBody,
}

/// An environment as it is read.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct EnvironmentDetail {
    /// The environment.
    #[serde(flatten)]
    pub environment: EnvironmentBody,
    /// Whether its base was set without `config:secret:read`, and so passes on no plaintext of secrets.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub secrets_withheld: bool,
}
