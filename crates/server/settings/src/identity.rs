//! Validation of the identity settings: database, secrets, sign-in.

use super::fault::{Faults, secret};
use super::{IdentitySection, ProviderEntry, Settings};
use adapter_oidc::{OidcSettings, ProviderSettings};
use adapter_security::{SecretRule, SecretSource, SecretSources, Secrets};
use application::identity::{IdentityRules, RegistrationMode};
use application::ports::HeldKeyKind;
use domain::{Digest, GroupName, ProviderName};
use reqwest::Url;
use secrecy::{ExposeSecret as _, SecretString};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

/// Environment variables with secrets: signing key, pepper, cluster key.
const SECRET_VARIABLES: [&str; 3] = ["GUARDIAN_SIGNING_KEY", "GUARDIAN_PEPPER", "GUARDIAN_CLUSTER_KEY"];

/// Settings of a node with an identity database.
#[derive(Clone, Debug)]
pub struct IdentitySettings {
    /// How to connect to the identity database.
    pub database: adapter_sql::DatabaseSettings,
    /// The file that has the address of the database, if any.
    pub database_file: Option<std::path::PathBuf>,
    /// Whether the node migrates the database schema when it starts.
    pub migrate: bool,
    /// The secrets of the cluster.
    pub secrets: Secrets,
    /// The issuer of access tokens.
    pub issuer: String,
    /// The cost of bcrypt.
    pub bcrypt_cost: u32,
    /// Rules of sessions, registration and audit.
    pub rules: IdentityRules,
    /// The identity providers.
    pub providers: OidcSettings,
    /// `http.public_url`, to which security keys are bound.
    pub public_url: String,
}

/// Validates the identity settings; `None` without a database, which disables sign-in.
pub(crate) fn identity(
    faults: &mut Faults,
    settings: &Settings,
    folder: &Path,
    environment: &BTreeMap<String, String>,
) -> Option<IdentitySettings> {
    let own = &settings.identity;
    if own.database.is_empty() && own.database_file.is_empty() {
        return None;
    }
    let database = database(faults, own, folder).map(|url| database_settings(url, settings));
    if let Some(Err(fault)) = database.as_ref().map(adapter_sql::DatabaseSettings::check) {
        faults.add("identity.database", fault.to_string());
    }
    if database.as_ref().is_some_and(adapter_sql::DatabaseSettings::is_file) && !on_one_machine(settings) {
        faults.add(
            "identity.database",
            "is a SQLite file, but the members are on several machines: use a PostgreSQL database",
        );
    }
    let secrets = secrets(faults, own, folder, environment);
    let providers = own.providers.iter().enumerate();
    let providers =
        providers.filter_map(|(at, provider)| one_provider(faults, at, provider, folder)).collect();
    let providers = OidcSettings { providers, loopback_http: true, extra_roots: Vec::new() };
    if let Err(fault) = providers.check() {
        faults.add("identity.providers", fault.to_string());
    }
    let issuer =
        if own.issuer.is_empty() { format!("guardian:{}", settings.cluster.id) } else { own.issuer.clone() };
    Some(IdentitySettings {
        database: database?,
        database_file: (!own.database_file.is_empty()).then(|| folder.join(&own.database_file)),
        migrate: own.migrate,
        secrets: secrets?,
        issuer,
        bcrypt_cost: own.bcrypt_cost,
        rules: rules(own),
        providers,
        public_url: settings.http.public_url.clone(),
    })
}

/// The secrets of a node without an identity database. Such a node needs them only for enrolment, so missing
/// secrets are no error.
pub(crate) fn enrolment_secrets(
    settings: &Settings,
    folder: &Path,
    environment: &BTreeMap<String, String>,
) -> Option<Secrets> {
    let mut secrets = secrets(&mut Faults::default(), &settings.identity, folder, environment)?;
    secrets.held.retain(|key| key.kind == HeldKeyKind::Cluster);
    Some(secrets)
}

/// A request with a longer time limit than the default may also wait longer for a connection.
fn database_settings(url: SecretString, settings: &Settings) -> adapter_sql::DatabaseSettings {
    let mut database = adapter_sql::DatabaseSettings::new(url);
    let share_of_request = Duration::from_millis(settings.http.request_timeout_ms) / 5;
    database.acquire_timeout = database.acquire_timeout.max(share_of_request);
    database
}

/// The database URL. A relative path in it is relative to the settings' folder.
fn database(faults: &mut Faults, own: &IdentitySection, folder: &Path) -> Option<SecretString> {
    let (key, text) = match (own.database.is_empty(), own.database_file.is_empty()) {
        (false, false) => {
            faults.add("identity.database", "must not be set together with identity.database_file");
            return None;
        }
        (true, _) => {
            ("identity.database_file", secret(faults, "identity.database_file", &own.database_file, folder)?)
        }
        (false, true) => ("identity.database", SecretString::from(own.database.clone())),
    };
    if let Some(rule) = SecretRule::of_encoding(text.expose_secret()) {
        faults.add(key, rule.to_string());
        return None;
    }
    if let Some(path) = text.expose_secret().strip_prefix("sqlite:") {
        return Some(format!("sqlite:{}", folder.join(path).display()).into());
    }
    match Url::parse(text.expose_secret()) {
        Ok(url) if !matches!(url.scheme(), "postgres" | "postgresql") => {
            faults.add(key, "must start with postgres:// or sqlite:");
            None
        }
        Ok(url) if url.password().is_some() && key == "identity.database" => {
            faults
                .add(key, "contains a password: put the address into a file and set identity.database_file");
            None
        }
        Ok(_) => Some(text),
        Err(_) => {
            faults.add(key, "must be the address of a database, such as postgres://user@host/guardian?sslmode=verify-full or sqlite:identity.db");
            None
        }
    }
}

/// Whether all members are on this machine, where they can share a file.
fn on_one_machine(settings: &Settings) -> bool {
    let members = &settings.cluster.members;
    let host =
        |address: &str| address.rsplit_once(':').map_or(address.to_owned(), |(host, _)| host.to_owned());
    let here = |host: String| {
        let host = host.trim_matches(['[', ']']);
        host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
    };
    members.len() < 2 || members.iter().all(|member| here(host(&member.peer_addr)))
}

/// The secrets from the folder, followed by the secrets from the environment, which count as the newest.
fn secrets(
    faults: &mut Faults,
    own: &IdentitySection,
    folder: &Path,
    environment: &BTreeMap<String, String>,
) -> Option<Secrets> {
    let folder = folder.join(&own.secrets_dir);
    let given = |name: &str| {
        let value = environment.get(name).filter(|value| !value.is_empty())?;
        Some(SecretSource::value(name, "env", value.as_str().into()))
    };
    let [signing_key, pepper, cluster_key] = SECRET_VARIABLES.map(given);
    let all_given = signing_key.is_some() && pepper.is_some() && cluster_key.is_some();
    let mut sources = match SecretSources::in_folder("identity.secrets_dir", &folder) {
        Ok(sources) => sources,
        Err(error) if all_given && error.kind() == ErrorKind::NotFound => SecretSources::default(),
        Err(error) => {
            faults.add("identity.secrets_dir", format!("{} cannot be read: {error}", folder.display()));
            return None;
        }
    };
    sources.signing_keys.extend(signing_key);
    sources.peppers.extend(pepper);
    sources.cluster_keys.extend(cluster_key);
    sources.in_use.clone_from(&own.secrets_in_use);
    Secrets::load(&sources).map_err(|fault| faults.add("identity.secrets_dir", fault.to_string())).ok()
}

fn rules(own: &IdentitySection) -> IdentityRules {
    IdentityRules {
        registration: match own.registration.as_str() {
            "open" => RegistrationMode::Open,
            "invitation" => RegistrationMode::Invitation,
            _ => RegistrationMode::Closed,
        },
        bootstrap: Digest::parse(&own.bootstrap_token_sha256),
        session_idle: Duration::from_mins(own.session_idle_minutes),
        session_max: Duration::from_hours(own.session_max_hours),
        sessions_max: own.sessions_max,
        audit_retention: Duration::from_hours(own.audit_kept_days * 24),
        ..IdentityRules::default()
    }
}

fn one_provider(
    faults: &mut Faults,
    at: usize,
    own: &ProviderEntry,
    folder: &Path,
) -> Option<ProviderSettings> {
    let key = |name: &str| format!("identity.providers[{at}].{name}");
    let name = faults.check(&key("name"), ProviderName::parse(&own.name));
    let client_secret = match own.client_secret_file.as_str() {
        "" => None,
        name => Some(secret(faults, &key("client_secret_file"), name, folder)?),
    };
    let group = |mapping: &String| {
        let (theirs, ours) = mapping.rsplit_once('=')?;
        Some((theirs.to_owned(), GroupName::parse(ours).ok()?))
    };
    let text = |text: &String| (!text.is_empty()).then(|| text.clone());
    Some(ProviderSettings {
        name: name?,
        issuer: own.issuer.clone(),
        client_id: own.client_id.clone(),
        client_secret,
        redirect_uri: own.redirect_uri.clone(),
        scopes: own.scopes.clone(),
        trust_email: own.trust_email,
        groups_claim: text(&own.groups_claim),
        groups: own.groups.iter().filter_map(group).collect(),
    })
}
