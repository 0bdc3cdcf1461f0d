//! Names what loses its access when a project or an environment is deleted.

use crate::change::ChangeArgs;
use crate::output::{counted, inert, note, parse_time};
use guardian_client::ProjectClient;
use guardian_client::api::List;
use guardian_client::api::operation::{ApiRequest, InProject};
use guardian_client::api::{
    ApiKeyBody, Code, JoinTokenBody, PolicyBody, RoleMemberBody, TrustRuleBody, WebhookBody, operations,
};
use guardian_toolkit::failure::{Failure, Result};
use serde::de::DeserializeOwned;
use time::OffsetDateTime;

/// Further names of one kind are only counted.
const NAMES_MAX: usize = 20;

/// A project, or one of its environments.
pub(super) struct DeletionTarget<'a> {
    pub(super) project: &'a ProjectClient,
    pub(super) environment: Option<&'a str>,
}

/// The approvals and the freezes that a deletion meets.
#[derive(Default)]
pub(super) struct DeletionDemands {
    pub(super) needs_approval: bool,
    pub(super) is_frozen: bool,
    pub(super) lines: Vec<String>,
}

/// The name of an item, and the environments to which it is limited.
type Described = (String, Option<Vec<String>>);

impl DeletionTarget<'_> {
    /// Runs the deletion. Names the dependants while the user can still turn back: after a dry run, and in the refusal that
    /// asks to delete the configs first.
    pub(super) async fn explained(
        &self,
        change: &ChangeArgs,
        deletion: impl Future<Output = Result>,
    ) -> Result {
        match deletion.await {
            Err(failure)
                if matches!(failure.code, Some(Code::ProjectNotEmpty | Code::EnvironmentNotEmpty)) =>
            {
                Err(self.lines().await.into_iter().fold(failure, Failure::detail))
            }
            Ok(()) if change.dry_run => {
                self.lines().await.iter().for_each(|line| note(line));
                Ok(())
            }
            other => other,
        }
    }

    pub(super) async fn lines(&self) -> Vec<String> {
        let member = |member: RoleMemberBody| {
            (member.email.or(member.name).unwrap_or(member.subject), member.environments)
        };
        let token = |token: JoinTokenBody| (token.name, token.access.environments);
        let lines = [
            self.line(operations::list_api_keys(), "API keys", |key: ApiKeyBody| {
                (key.name, key.environments)
            })
            .await,
            self.line(operations::list_project_members(), "members", member).await,
            self.line(operations::list_webhooks(), "webhooks", |hook: WebhookBody| {
                (hook.url, Some(hook.environments))
            })
            .await,
            self.line(operations::list_join_tokens(), "join tokens", token).await,
            self.line(operations::list_trust_rules(), "trust rules", |rule: TrustRuleBody| {
                (rule.name, rule.access.environments)
            })
            .await,
        ];
        let demands = self.demands().await.map_or_else(
            |failure| vec![format!("its policies could not be read: {}", failure.message())],
            |demands| demands.lines,
        );
        lines.into_iter().flatten().chain(demands).collect()
    }

    async fn line<T: DeserializeOwned + Send + 'static>(
        &self,
        list: ApiRequest<InProject, List<T>>,
        kind: &str,
        describe: impl Fn(T) -> Described,
    ) -> Option<String> {
        let items = match self.project.request(list).pages::<T>().all().await {
            Ok(items) => items,
            Err(error) => {
                return Some(format!("its {kind} could not be read: {}", Failure::from(error).message()));
            }
        };
        let name =
            |(name, limited): Described| match (self.environment, limited.as_deref().unwrap_or_default()) {
                (None, _) => Some(inert(&name)),
                (Some(deleted), [only]) if only == deleted => {
                    Some(format!("{} (has no other environment)", inert(&name)))
                }
                (Some(deleted), all) => all.iter().any(|name| name == deleted).then(|| inert(&name)),
            };
        let mut names: Vec<_> = items.into_iter().map(describe).filter_map(name).collect();
        if names.len() > NAMES_MAX {
            let more = names.split_off(NAMES_MAX).len();
            names.push(format!("and {more} more"));
        }
        (!names.is_empty()).then(|| format!("{kind} that depend on it: {}", names.join(", ")))
    }

    pub(super) async fn demands(&self) -> Result<DeletionDemands> {
        let policies = self.project.request(operations::list_policies()).pages::<PolicyBody>().all().await?;
        let is_met = |policy: &&PolicyBody| self.environment.is_none_or(|name| name == policy.environment);
        let has_passed = |time: &str| parse_time(time).is_some_and(|time| time <= OffsetDateTime::now_utc());

        let mut demands = DeletionDemands::default();
        for PolicyBody { environment, approvals, freezes, next_weekly_freeze, .. } in
            policies.iter().filter(is_met)
        {
            if *approvals > 0 {
                demands.needs_approval = true;
                demands
                    .lines
                    .push(format!("the deletion needs {} for {environment}", counted(approvals, "approval")));
            }
            let mut all = freezes.iter().chain(next_weekly_freeze);
            if let Some(freeze) = all.find(|freeze| has_passed(&freeze.from) && !has_passed(&freeze.until)) {
                demands.is_frozen = true;
                demands.lines.push(format!(
                    "{environment} is frozen until {}, which holds the deletion too",
                    freeze.until
                ));
            }
        }
        Ok(demands)
    }
}
