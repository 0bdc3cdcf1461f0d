//! Path parameters. One definition provides both extraction and documentation.

use crate::problem::{Code, Problem};
use axum::extract::{FromRequestParts, RawPathParams};
use domain::{
    ApiKeyId, ConfigId, ConfigKey, EnvironmentId, EnvironmentName, MemberId, ProjectName, SchemaId,
    SchemaName, SchemaVersion, Version,
};
use http::request::Parts;
use utoipa::IntoParams;

/// Defines a set of path parameters: their documentation and their extraction.
macro_rules! names {
    ($(#[$doc:meta])* $type:ident { $($(#[$param:meta])* $field:ident: $value:ty = $parse:expr,)* }) => {
        $(#[$doc])*
        #[derive(IntoParams)]
        #[into_params(parameter_in = Path)]
        pub(crate) struct $type { $($(#[$param])* pub(crate) $field: $value,)* }

        impl<S: Send + Sync> FromRequestParts<S> for $type {
            type Rejection = Problem;

            async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
                let params = params(parts, state).await?;
                Ok(Self { $($field: $parse(text(&params, stringify!($field))?)?,)* })
            }
        }
    };
}

pub(super) use names;

/// Defines the documented schema of parameters that are names: pattern and maximum length in bytes.
macro_rules! name_params {
    ($($param:ident: $pattern:expr, $bytes_max:expr;)*) => {
        $(
            pub(super) struct $param;

            impl utoipa::PartialSchema for $param {
                fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                    let text = utoipa::openapi::ObjectBuilder::new();
                    let text = text.schema_type(utoipa::openapi::schema::Type::String);
                    text.max_length(Some($bytes_max)).pattern(Some($pattern)).into()
                }
            }

            impl utoipa::ToSchema for $param {}
        )*
    };
}

pub(super) use name_params;

name_params! {
    ApiKeyIdParam: ApiKeyId::PATTERN, ApiKeyId::BYTES_MAX;
    ConfigKeyParam: ConfigKey::PATTERN, ConfigKey::BYTES_MAX;
    EnvironmentNameParam: EnvironmentName::PATTERN, EnvironmentName::BYTES_MAX;
    ProjectNameParam: ProjectName::PATTERN, ProjectName::BYTES_MAX;
    SchemaNameParam: SchemaName::PATTERN, SchemaName::BYTES_MAX;
}

names! {
    /// A project.
    ProjectPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
    }
}

names! {
    /// An environment of a project.
    EnvironmentPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The environment's name.
        #[param(value_type = EnvironmentNameParam, inline, example = "default")]
        environment: EnvironmentName = EnvironmentName::parse,
    }
}

names! {
    /// A config.
    ConfigPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The environment's name.
        #[param(value_type = EnvironmentNameParam, inline, example = "default")]
        environment: EnvironmentName = EnvironmentName::parse,
        /// The config's key.
        #[param(value_type = ConfigKeyParam, inline, example = "checkout.limits")]
        key: ConfigKey = ConfigKey::parse,
    }
}

names! {
    /// One version of a config.
    ConfigVersionPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The environment's name.
        #[param(value_type = EnvironmentNameParam, inline, example = "default")]
        environment: EnvironmentName = EnvironmentName::parse,
        /// The config's key.
        #[param(value_type = ConfigKeyParam, inline, example = "checkout.limits")]
        key: ConfigKey = ConfigKey::parse,
        /// The version number, from 1.
        #[param(value_type = u64, minimum = 1, example = 3)]
        version: Version = version,
    }
}

names! {
    /// A schema of a project.
    SchemaPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The schema's name.
        #[param(value_type = SchemaNameParam, inline, example = "limits")]
        schema: SchemaName = SchemaName::parse,
    }
}

names! {
    /// One version of a schema.
    SchemaVersionPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The schema's name.
        #[param(value_type = SchemaNameParam, inline, example = "limits")]
        schema: SchemaName = SchemaName::parse,
        /// The version number, from 1.
        #[param(value_type = u64, minimum = 1, example = 2)]
        version: SchemaVersion = schema_version,
    }
}

names! {
    /// An API key of the platform.
    PlatformKeyPath {
        /// The id of the API key, not its secret.
        #[param(value_type = ApiKeyIdParam, inline)]
        platform_key: ApiKeyId = ApiKeyId::parse,
    }
}

names! {
    /// An API key of a project.
    ApiKeyPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// The id of the API key, not its secret.
        #[param(value_type = ApiKeyIdParam, inline)]
        api_key: ApiKeyId = ApiKeyId::parse,
    }
}

names! {
    /// A member of the cluster.
    MemberPath {
        /// The member's id.
        #[param(value_type = String, max_length = 19, pattern = "member id", example = "4611686018427387904")]
        member: MemberId = member_id,
    }
}

impl EnvironmentPath {
    pub(crate) fn id(self) -> EnvironmentId {
        EnvironmentId { project: self.project, name: self.environment }
    }
}

impl ConfigPath {
    pub(crate) fn id(self) -> ConfigId {
        ConfigId { project: self.project, environment: self.environment, key: self.key }
    }
}

impl ConfigVersionPath {
    pub(crate) fn id(self) -> ConfigId {
        ConfigId { project: self.project, environment: self.environment, key: self.key }
    }
}

impl SchemaPath {
    pub(crate) fn id(self) -> SchemaId {
        SchemaId { project: self.project, name: self.schema }
    }
}

impl SchemaVersionPath {
    pub(crate) fn id(self) -> SchemaId {
        SchemaId { project: self.project, name: self.schema }
    }
}

/// The parameters that the route matched.
pub(super) async fn params<S: Send + Sync>(parts: &mut Parts, state: &S) -> Result<RawPathParams, Problem> {
    let undecodable = |_| Problem::new(Code::InvalidName, "the path is not UTF-8 once decoded");
    RawPathParams::from_request_parts(parts, state).await.map_err(undecodable)
}

/// The value of one parameter.
pub(super) fn text<'a>(params: &'a RawPathParams, name: &'static str) -> Result<&'a str, Problem> {
    let found = params.iter().find(|(param, _)| *param == name).map(|(_, text)| text);
    found.ok_or_else(|| Problem::internal(format!("the route has no parameter {name}")))
}

fn member_id(text: &str) -> Result<MemberId, Problem> {
    MemberId::parse(text).map_err(|error| {
        Problem::new(Code::InvalidName, error.to_string())
            .with("field", "member")
            .with("pattern", MemberId::PATTERN)
    })
}

fn version(text: &str) -> Result<Version, Problem> {
    number(text).map(Version)
}

fn schema_version(text: &str) -> Result<SchemaVersion, Problem> {
    number(text).map(SchemaVersion)
}

/// Parses a version: digits without a leading zero.
fn number(text: &str) -> Result<u64, Problem> {
    let digits = text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| digits && !text.starts_with('0')).ok_or_else(|| {
        let detail = "version must be a whole number, at least 1, without leading zeros";
        Problem::new(Code::InvalidName, detail).with("field", "version").with("pattern", "^[1-9][0-9]*$")
    })
}
