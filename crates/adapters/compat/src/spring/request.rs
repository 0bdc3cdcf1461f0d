//! The paths and parameters of Spring Cloud Config's server.

use super::names::NameStyle;
use crate::wire::{decoded, invalid, parameter};
use domain::{ConfigKey, ProjectName, Revision};
use drop_in::{Code, DropInError, DropInHead};
use http::header::ACCEPT;
use http::{Method, Uri};

/// The profile of an application that has no active profile.
pub(super) const DEFAULT: &str = "default";
/// The name of the config that applies to all applications of its folder.
const SHARED: &str = "application";
/// The labels that clients send by default, or that name the tip of a repository.
const NEWEST: [&str; 5] = ["main", "master", "trunk", "HEAD", "latest"];
const APPLICATIONS_MAX: usize = 8;
const PROFILES_MAX: usize = 32;
/// Only the client library of Spring asks for this media type.
const SPRING_MEDIA_TYPE: &str = "application/vnd.spring-cloud.config-server.v2+json";

/// The form of a response.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum SpringForm {
    /// The property sources, which the client merges.
    Environment,
    Json,
    Yaml,
    Properties,
}

/// A valid request.
#[derive(Debug)]
pub(super) struct SpringRequest {
    pub project: ProjectName,
    /// The applications as they were written.
    pub name: String,
    /// The configs of the applications and the shared ones. An earlier one overrides a later one.
    pub keys: Vec<ConfigKey>,
    /// Never empty. A later one overrides an earlier one.
    pub profiles: Vec<String>,
    pub label: Option<String>,
    /// The revision that the label names; `None` for the newest.
    pub revision: Option<Revision>,
    pub form: SpringForm,
    pub style: NameStyle,
    /// Whether the keys of a map stay members of it, whatever their punctuation.
    pub nests_maps: bool,
    pub resolves_placeholders: bool,
    /// Whether Spring Boot asks for `default`. It does so before it knows its profiles, and keeps the response.
    pub is_provisional: bool,
}

impl SpringRequest {
    pub(super) fn parse(head: DropInHead<'_>) -> Result<Self, DropInError> {
        let segments = segments(head.uri).skip(1).map(decoded).collect::<Result<Vec<_>, _>>()?;
        let segments: Vec<&str> = segments.iter().map(|segment| &**segment).collect();
        refuse_unsupported(head, &segments)?;

        let file = segments.last().and_then(|last| file(last));
        let (name, profiles, label, form) = match (&segments[..], file) {
            ([_], Some((name, profiles, form))) => (name, profiles, None, form),
            ([label, _], Some((name, profiles, form))) => (name, profiles, Some(*label), form),
            ([name, profiles], _) if form(profiles).is_none() => {
                (*name, *profiles, None, SpringForm::Environment)
            }
            ([name, profiles, label], _) => (*name, *profiles, Some(*label), SpringForm::Environment),
            _ => {
                let paths =
                    "APPLICATION/PROFILES[/LABEL], or [LABEL/]APPLICATION-PROFILES.yml, .properties or .json";
                return Err(DropInError::Refused(
                    Code::RouteNotFound,
                    format!("after the project comes {paths}"),
                ));
            }
        };

        // Spring's clients write a slash like this.
        let name = name.replace("(_)", "/");
        let label = label.map(|label| label.replace("(_)", "/"));
        let profiles: Vec<String> =
            items(profiles, "profiles", PROFILES_MAX)?.into_iter().map(str::to_owned).collect();
        let accepted = head.headers.get(ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();

        Ok(Self {
            project: project(head.uri)?,
            keys: keys(&name)?,
            revision: label.as_deref().map_or(Ok(None), revision)?,
            resolves_placeholders: switch(head.uri, "resolvePlaceholders")?.unwrap_or(true),
            style: if head.uri.path().starts_with("/compat/steeltoe/") {
                NameStyle::Dots
            } else {
                NameStyle::Brackets
            },
            nests_maps: matches!(form, SpringForm::Json | SpringForm::Yaml)
                && switch(head.uri, "brackets")? != Some(true),
            is_provisional: profiles == [DEFAULT]
                && form == SpringForm::Environment
                && accepted.contains(SPRING_MEDIA_TYPE),
            name,
            profiles,
            label,
            form,
        })
    }
}

pub(super) fn project(uri: &Uri) -> Result<ProjectName, DropInError> {
    ProjectName::parse(&decoded(segments(uri).next().unwrap_or_default())?).map_err(invalid)
}

/// The segments after `/compat/spring`. A base URL that ends with a slash leads to empty ones.
fn segments(uri: &Uri) -> impl Iterator<Item = &str> {
    uri.path().split('/').filter(|segment| !segment.is_empty()).skip(2)
}

/// None of these refusals is a 404, which a client would take for a missing label or file.
fn refuse_unsupported(head: DropInHead<'_>, segments: &[&str]) -> Result<(), DropInError> {
    let is_read = matches!(*head.method, Method::GET | Method::HEAD);
    let encryption =
        "Guardian does not encrypt or decrypt values; decrypt {cipher} values in the application";
    let (code, detail) = match segments {
        ["encrypt" | "decrypt", ..] if !is_read => (Code::MethodNotAllowed, encryption),
        ["encrypt" | "decrypt" | "key"] | ["encrypt", "status"] if is_read => {
            (Code::InvalidParameter, encryption)
        }
        _ if !is_read => {
            (Code::MethodNotAllowed, "this endpoint only reads; write with `guardian set` or /api/v1")
        }
        _ if segments.len() > 3
            || (segments.len() == 3 && parameter(head.uri, "useDefaultLabel").is_some()) =>
        {
            (
                Code::InvalidParameter,
                "plain files are not served; read them as configs through /api/v1. In a name, write a slash as (_)",
            )
        }
        _ => return Ok(()),
    };
    Err(DropInError::Refused(code, detail.to_owned()))
}

/// The stem of a file's name, and the form that its extension stands for.
fn form(name: &str) -> Option<(&str, SpringForm)> {
    match name.rsplit_once('.')? {
        (stem, "json") => Some((stem, SpringForm::Json)),
        (stem, "yml" | "yaml") => Some((stem, SpringForm::Yaml)),
        (stem, "properties") => Some((stem, SpringForm::Properties)),
        _ => None,
    }
}

/// The applications and the profiles in a file's name. As in Spring, the last hyphen separates them.
fn file(name: &str) -> Option<(&str, &str, SpringForm)> {
    let (stem, form) = form(name)?;
    stem.rsplit_once('-').map(|(name, profiles)| (name, profiles, form))
}

/// The items between commas, without repetitions.
fn items<'a>(text: &'a str, noun: &str, count_max: usize) -> Result<Vec<&'a str>, DropInError> {
    let mut items = Vec::new();
    for item in text.split(',').map(str::trim).filter(|item| !item.is_empty()) {
        if items.len() <= count_max && !items.contains(&item) {
            items.push(item);
        }
    }
    if !(1..=count_max).contains(&items.len()) {
        return Err(invalid(format_args!("a request must name 1 to {count_max} {noun}")));
    }
    Ok(items)
}

fn keys(name: &str) -> Result<Vec<ConfigKey>, DropInError> {
    let applications = items(name, "applications", APPLICATIONS_MAX)?;
    let shared = |name: &&str| format!("{}{SHARED}", &name[..name.rfind('/').map_or(0, |at| at + 1)]);
    let mut keys = Vec::new();
    for name in applications.iter().map(shared).chain(applications.iter().copied().map(str::to_owned)) {
        let key = ConfigKey::parse(&name);
        let key =
            key.map_err(|error| invalid(format_args!("an application is named by its config: {error}")))?;
        if !keys.contains(&key) {
            keys.push(key);
        }
    }
    keys.reverse();
    Ok(keys)
}

fn revision(label: &str) -> Result<Option<Revision>, DropInError> {
    match label.parse() {
        Ok(number) if !label.starts_with('+') => Ok(Some(Revision(number))),
        _ if NEWEST.contains(&label) => Ok(None),
        _ => {
            let detail = format!("no such label: a label is a revision, or one of {}", NEWEST.join(", "));
            Err(DropInError::Refused(Code::VersionNotFound, detail))
        }
    }
}

fn switch(uri: &Uri, name: &str) -> Result<Option<bool>, DropInError> {
    match parameter(uri, name).unwrap_or_default().to_ascii_lowercase().as_str() {
        "" => Ok(None),
        "true" | "on" | "yes" | "1" => Ok(Some(true)),
        "false" | "off" | "no" | "0" => Ok(Some(false)),
        _ => Err(invalid(format_args!("{name} must be true or false"))),
    }
}
