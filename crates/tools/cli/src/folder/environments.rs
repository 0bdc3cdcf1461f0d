//! Compares the environments of the folder with the environments on the server.

use super::manifest::{EnvironmentSettings, Manifest};
use super::server::entity_tag;
use super::submission::PlanSubmission;
use guardian_client::api::{
    BaseField, Code, EnvironmentBody, EnvironmentChange, NamedEnvironmentChange, NewEnvironment,
    PlanStepBody, operations,
};
use guardian_client::{Call, ProjectClient};
use guardian_toolkit::failure::{Failure, Result};
use std::iter::successors;

/// An environment that does not exist on the server, or has another base there.
#[derive(Clone, Debug)]
pub struct EnvironmentDifference {
    pub name: String,
    /// Whether the environment must be created.
    pub is_new: bool,
    base: BaseField,
    /// The new value of the abstract flag; `None` if the flag does not change.
    is_abstract: Option<bool>,
    /// Whether a new environment declines the protection for its name.
    is_unprotected: bool,
    /// The entity tag of the environment when it was compared.
    pub etag: Option<String>,
}

impl EnvironmentDifference {
    /// An environment to create.
    pub fn new(name: &str, settings: &EnvironmentSettings) -> Self {
        let is_abstract = Some(settings.is_abstract);
        Self {
            name: name.to_owned(),
            is_new: true,
            base: settings.base.clone(),
            is_abstract,
            is_unprotected: settings.unprotected,
            etag: None,
        }
    }

    /// Compares an environment with the one on the server; `None` if nothing differs.
    pub fn between(before: &EnvironmentBody, settings: &EnvironmentSettings) -> Option<Self> {
        let is_same_base = match &settings.base {
            BaseField::Missing => true,
            BaseField::Null => before.base.is_none(),
            BaseField::Named(base) => before.base.as_ref() == Some(base),
        };
        let base = if is_same_base { BaseField::Missing } else { settings.base.clone() };
        let was_abstract = before.is_abstract == Some(true);
        let is_abstract = (was_abstract != settings.is_abstract).then_some(settings.is_abstract);
        let differs = !is_same_base || is_abstract.is_some();
        differs.then(|| Self {
            name: before.name.clone(),
            is_new: false,
            base,
            is_abstract,
            is_unprotected: false,
            etag: None,
        })
    }

    /// Whether an existing environment gets another base, or loses its base.
    pub fn changes_base(&self) -> bool {
        !self.is_new && !self.base.is_missing()
    }

    /// The base that the environment gets.
    pub fn new_base(&self) -> Option<&String> {
        if let BaseField::Named(base) = &self.base { Some(base) } else { None }
    }

    /// The change that is needed before the configs are written, such as setting a new base. A new environment
    /// with a base is created as abstract, because the inherited documents may be incomplete until the environment's
    /// own configs are written.
    pub fn preparation(&self) -> Option<PlanStepBody> {
        if self.is_new {
            let base = self.new_base().cloned();
            let is_abstract = (base.is_some() || self.is_abstract == Some(true)).then_some(true);
            let unprotected = self.is_unprotected.then_some(true);
            let body =
                NewEnvironment { name: self.name.clone(), base, is_abstract, description: None, unprotected };
            let mut step = PlanStepBody::new();
            step.create_environment = Some(body);
            return Some(step);
        }
        let base = if self.base == BaseField::Null { BaseField::Missing } else { self.base.clone() };
        self.change(base, self.is_abstract.filter(|is_abstract| *is_abstract))
    }

    /// The change that requires the new configs, such as clearing the abstract flag.
    pub fn completion(&self) -> Option<PlanStepBody> {
        let is_removed = self.base == BaseField::Null && !self.is_new;
        let base = if is_removed { BaseField::Null } else { BaseField::Missing };
        let is_prepared = !self.is_new || matches!(self.base, BaseField::Named(_));
        self.change(base, self.is_abstract.filter(|is_abstract| is_prepared && !is_abstract))
    }

    fn change(&self, base: BaseField, is_abstract: Option<bool>) -> Option<PlanStepBody> {
        if base.is_missing() && is_abstract.is_none() {
            return None;
        }
        let change = EnvironmentChange { base, is_abstract, description: None };
        let mut step = PlanStepBody::new();
        step.update_environment = Some(NamedEnvironmentChange::new(&self.name, change));
        Some(step)
    }

    /// The call that makes the preparation or the completion, if there is one.
    pub fn call(
        &self,
        project: &ProjectClient,
        step: Option<PlanStepBody>,
        etag: Option<&str>,
    ) -> Option<Call<EnvironmentBody>> {
        match step? {
            PlanStepBody { create_environment: Some(new), .. } => {
                Some(project.request(operations::create_environment(&new)))
            }
            PlanStepBody { update_environment: Some(named), .. } => {
                let call =
                    project.environment(&self.name).request(operations::update_environment(&named.change));
                Some(call.header("If-Match", etag.unwrap_or("*")))
            }
            _ => None,
        }
    }

    /// Makes the preparation or the completion, if there is one. Fails unless the environment still has the entity tag
    /// `etag`. Returns its next one, which a change request does not tell.
    pub async fn make(
        &self,
        submission: &mut PlanSubmission<'_>,
        step: Option<PlanStepBody>,
        etag: Option<String>,
    ) -> Result<Option<String>> {
        let Some(call) = self.call(submission.project, step, etag.as_deref()) else { return Ok(etag) };
        let explain = |error| {
            let failure = Failure::from(error).during(self.place());
            if failure.code != Some(Code::VersionConflict) {
                return failure;
            }
            failure.advise("the environment was changed concurrently; see the differences: guardian plan")
        };
        let made = submission.send(call.untyped().query_if("message", submission.message), explain).await?;
        Ok(made.as_ref().and_then(entity_tag))
    }

    /// The environment, as a failure names it.
    pub fn place(&self) -> String {
        format!("environment {}", self.name)
    }

    /// The new settings as text, such as `base common`; `None` if there are none.
    pub fn settings(&self) -> Option<String> {
        let base = match &self.base {
            BaseField::Missing => None,
            BaseField::Null => (!self.is_new).then(|| "no base".to_owned()),
            BaseField::Named(base) => Some(format!("base {base}")),
        };
        let is_abstract = match self.is_abstract {
            Some(true) => Some("abstract".to_owned()),
            Some(false) if !self.is_new => Some("not abstract".to_owned()),
            Some(false) | None => None,
        };
        let unprotected = self.is_unprotected.then(|| "unprotected".to_owned());
        let parts: Vec<String> = base.into_iter().chain(is_abstract).chain(unprotected).collect();
        (!parts.is_empty()).then(|| parts.join(", "))
    }
}

impl Manifest {
    /// The names of the environments, each after its base.
    pub fn bases_first(&self) -> Vec<&String> {
        let mut names: Vec<&String> = self.environments.keys().collect();
        names.sort_by_key(|name| self.chain(name).count());
        names
    }

    /// The environment and its bases in the manifest, the nearest first.
    pub fn chain<'a>(&'a self, environment: &'a str) -> impl Iterator<Item = &'a str> {
        let below = |name: &&str| match &self.environments.get(*name)?.base {
            BaseField::Named(base) => self.environments.contains_key(base).then_some(base.as_str()),
            BaseField::Missing | BaseField::Null => None,
        };
        // `take` ends the walk if the bases form a cycle. The server refuses such a cycle later.
        successors(Some(environment), below).take(self.environments.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(text: &str) -> EnvironmentSettings {
        yaml_serde::from_str(text).expect("valid")
    }

    #[test]
    fn an_environment_follows_its_base() {
        let manifest: Manifest = yaml_serde::from_str(
            "{project: p, environments: {a: {base: b}, b: {base: c}, c: {}, d: {base: d}, e: {base: x}}}",
        )
        .expect("valid");
        assert_eq!(manifest.bases_first(), ["c", "e", "b", "a", "d"]);
    }

    #[test]
    fn only_named_settings_are_changed() {
        let server: EnvironmentBody = serde_json::from_str(
            r#"{"project": "p", "name": "a", "created_at": "", "revision": 1, "base": "b"}"#,
        )
        .expect("valid");
        let check = |text: &str, expected: Option<&str>| {
            let found = EnvironmentDifference::between(&server, &settings(text));
            assert_eq!(found.and_then(|found| found.settings()).as_deref(), expected, "{text}");
        };
        check("{}", None);
        check("{base: b}", None);
        check("{base: null}", Some("no base"));
        check("{base: c, abstract: true}", Some("base c, abstract"));
        assert_eq!(
            EnvironmentDifference::new("a", &settings("{base: b}")).settings().as_deref(),
            Some("base b")
        );
    }
}
