//! Path parameters.

use crate::problem::{Code, Problem};
use axum::extract::{FromRequestParts, RawPathParams};
use domain::{
    ApiKeyId, ConfigId, ConfigKey, EnvironmentId, EnvironmentName, MemberId, ProjectName, SchemaId,
    SchemaName, SchemaVersion, Version,
};
use http::request::Parts;

/// Defines sets of path parameters, each as an extractor.
macro_rules! names {
    ($($(#[$doc:meta])* $type:ident { $($field:ident: $value:ty = $parse:expr,)* })*) => {$(
        $(#[$doc])*
        pub(crate) struct $type { $(pub(crate) $field: $value,)* }

        impl<S: Send + Sync> FromRequestParts<S> for $type {
            type Rejection = Problem;

            async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
                let params = params(parts, state).await?;
                Ok(Self { $($field: $parse(text(&params, stringify!($field))?)?,)* })
            }
        }
    )*};
}

pub(super) use names;

names! {
    /// A project.
    ProjectPath {
        project: ProjectName = ProjectName::parse,
    }

    /// An environment of a project.
    EnvironmentPath {
        project: ProjectName = ProjectName::parse,
        environment: EnvironmentName = EnvironmentName::parse,
    }

    /// A config.
    ConfigPath {
        project: ProjectName = ProjectName::parse,
        environment: EnvironmentName = EnvironmentName::parse,
        key: ConfigKey = ConfigKey::parse,
    }

    /// One version of a config.
    ConfigVersionPath {
        project: ProjectName = ProjectName::parse,
        environment: EnvironmentName = EnvironmentName::parse,
        key: ConfigKey = ConfigKey::parse,
        version: Version = version,
    }

    /// A schema of a project.
    SchemaPath {
        project: ProjectName = ProjectName::parse,
        schema: SchemaName = SchemaName::parse,
    }

    /// One version of a schema.
    SchemaVersionPath {
        project: ProjectName = ProjectName::parse,
        schema: SchemaName = SchemaName::parse,
        version: SchemaVersion = schema_version,
    }

    /// An API key of the platform.
    PlatformKeyPath {
        platform_key: ApiKeyId = ApiKeyId::parse,
    }

    /// An API key of a project.
    ApiKeyPath {
        project: ProjectName = ProjectName::parse,
        api_key: ApiKeyId = ApiKeyId::parse,
    }

    /// A member of the cluster.
    MemberPath {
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
