//! The parameters of paths. A name means the same in every path that has it, and its syntax is that of the domain.

use crate::declared::value_schema;
use domain::{
    ApiKeyId, ConfigKey, ConsumerName, EnvironmentName, GroupName, InstanceName, OrganisationName,
    ProjectName, ProviderName, RoleName, SchemaName, SessionId, UserId,
};
use guardian_api::operation::parameter::ValueType;
use serde_json::Value;
use utoipa::openapi::Required;
use utoipa::openapi::path::{Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::ObjectBuilder;

const DIGEST: &str = "^[0-9a-f]{64}$";
const GROUP_PREFIX: &str = "group:";

/// The schema of a name of the domain.
macro_rules! name {
    ($type:ty) => {
        text(<$type>::PATTERN, <$type>::BYTES_MAX)
    };
}

pub(crate) fn of(path: &str) -> impl Iterator<Item = Parameter> {
    let names = path.split('/').filter_map(|segment| segment.strip_prefix('{')?.strip_suffix('}'));
    names.map(move |name| {
        let (description, schema, example) = describe(name, path);
        ParameterBuilder::new()
            .name(name)
            .parameter_in(ParameterIn::Path)
            .required(Required::True)
            .description(Some(description))
            .schema(Some(schema))
            .example(Some(example).filter(|example| !example.is_null()))
            .build()
    })
}

/// The description, the schema and an example.
fn describe(name: &str, path: &str) -> (&'static str, ObjectBuilder, Value) {
    let from_one = || value_schema(ValueType::Number).minimum(Some(1));
    match name {
        "project" => ("The project's name.", name!(ProjectName), "demo".into()),
        "environment" => ("The environment's name.", name!(EnvironmentName), "default".into()),
        "key" => ("The config's key.", name!(ConfigKey), "checkout.limits".into()),
        "schema" => ("The schema's name.", name!(SchemaName), "limits".into()),
        "version" if path.contains("{schema}") => ("The version number, from 1.", from_one(), 2.into()),
        "version" => ("The version number, from 1.", from_one(), 3.into()),
        "change" | "alert" | "webhook" => ("The id, a number from 1.", from_one(), 1.into()),

        "consumer" => {
            ("The consumer's name, usually with its release.", name!(ConsumerName), "proxy-2.4".into())
        }
        "instance" if path.contains("{environment}") => {
            ("The instance's id.", name!(InstanceName), "web-1".into())
        }
        "instance" => ("The id of the instance.", name!(InstanceName), "web-1".into()),
        "member" => ("The member's id.", text("member id", 19), "4611686018427387904".into()),

        "api_key" | "platform_key" => {
            ("The id of the API key, not its secret.", name!(ApiKeyId), Value::Null)
        }
        "join_token" => ("The id of the join token, not its text.", name!(ApiKeyId), Value::Null),
        "trust_rule" => ("The rule's name.", name!(ProjectName), "deploy".into()),

        "user" => ("The user's id.", name!(UserId), Value::Null),
        "session" => ("The session's id.", name!(SessionId), Value::Null),
        "invitation" => ("The invitation's id.", text(DIGEST, 64), Value::Null),
        "security_key" => ("The key's id.", text(DIGEST, 64), Value::Null),
        "provider" => ("The provider's name.", name!(ProviderName), "corporate".into()),
        "group" => ("The group's name.", name!(GroupName), "on-call".into()),
        "organisation" => ("The organisation's name.", name!(OrganisationName), "acme".into()),
        "role" => ("The role's name.", name!(RoleName), "release-manager".into()),
        "subject" => ("A user id, or `group:` followed by a group name.", subject(), Value::Null),

        _ => panic!("describe the parameter `{name}` of {path} here"),
    }
}

/// A user id has the syntax of a group name.
fn subject() -> ObjectBuilder {
    let pattern = format!("^({GROUP_PREFIX})?{}", GroupName::PATTERN.trim_start_matches('^'));
    text(&pattern, GROUP_PREFIX.len() + GroupName::BYTES_MAX)
}

fn text(pattern: &str, bytes_max: usize) -> ObjectBuilder {
    value_schema(ValueType::Text).pattern(Some(pattern)).max_length(Some(bytes_max))
}
