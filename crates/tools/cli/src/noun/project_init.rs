//! `guardian project init`: a project with `dev` and a protected `prod`.
//!
//! The command compares the project with that goal, and takes the steps that are missing. The server refuses each step
//! if its object has changed meanwhile, so the command can be interrupted and repeated.

use super::project::CreateArgs;
use super::{protection, whole};
use crate::invocation::Invocation;
use futures_util::TryStreamExt as _;
use guardian_client::api::{
    AccessReportBody, Code, EnvironmentBody, NewEnvironment, NewProject, PolicyBody, ProjectBody,
    WebhookBody, operations,
};
use guardian_client::{Call, Client, ProjectClient};
use guardian_toolkit::context::DEFAULT_ENVIRONMENT;
use guardian_toolkit::failure::{Failure, Result};
use serde::de::IgnoredAny;

const DEV: &str = "dev";
const PROD: &str = "prod";

/// One change towards the goal.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum InitStep {
    CreateProject,
    CreateEnvironment(&'static str),
    ProtectProd,
    DeleteDefault,
}

/// The steps for a new project. Tables show environments in the order of their creation.
const ALL_STEPS: [InitStep; 5] = [
    InitStep::CreateProject,
    InitStep::CreateEnvironment(DEV),
    InitStep::CreateEnvironment(PROD),
    InitStep::ProtectProd,
    InitStep::DeleteDefault,
];

/// The missing steps, and sentences about what the command leaves as it is.
#[derive(Debug)]
struct InitPlan {
    steps: Vec<InitStep>,
    findings: Vec<String>,
}

pub async fn run(invocation: &Invocation, args: CreateArgs) -> Result {
    invocation.target.require_project(&args.name, "the command")?;
    invocation.hints.name_project(&args.name);
    let client = invocation.client()?;
    let project = client.project(&args.name);
    let read = || client.project(&args.name).request(operations::get_project());

    let InitPlan { steps, findings } = match read().send().await {
        Ok(_) => complete_existing(&client, &project).await?,
        Err(error) if error.code() == Some(Code::ProjectNotFound) => {
            InitPlan { steps: ALL_STEPS.to_vec(), findings: Vec::new() }
        }
        Err(error) => return Err(error.into()),
    };

    let mut lines: Vec<String> = findings.iter().map(|finding| invocation.hints.complete(finding)).collect();
    if args.change.dry_run {
        lines.extend(steps.iter().map(|step| format!("would {}", step.action(&args.name))));
        return invocation.out.remark(&lines.join("\n"));
    }

    // Printing waits until the end, because a closed output would end the command with success.
    for step in &steps {
        // The server protects a new `prod` with its creation.
        if *step != InitStep::ProtectProd || !steps.contains(&InitStep::CreateEnvironment(PROD)) {
            let call = step.call(&client, &args).query_if("message", args.change.message.as_ref());
            call.send().await.map_err(|error| step.failure(error.into(), &args.name))?;
        }
        lines.push(step.confirmation(&args.name));
    }
    if steps.is_empty() {
        lines.push("Nothing was changed.".to_owned());
    }
    if steps.contains(&InitStep::ProtectProd) {
        lines.push(next_commands(invocation, &project));
    }

    invocation.out.remark(&lines.join("\n"))?;
    if invocation.out.is_text() {
        return Ok(());
    }
    invocation.out.details(&read().json::<ProjectBody>().await?, &args.name)
}

fn next_commands(invocation: &Invocation, project: &ProjectClient) -> String {
    let set = invocation.suggestion(&["set", "checkout.limits", r#"{"max_items": 20}"#], PROD);
    let key = invocation.suggestion_in(project, &["api-key", "create", "app", "--for-instance"]);
    format!(
        "\nNext, store a config, and create an API key for the application that reads it:\n  {set}\n  {key}"
    )
}

impl InitStep {
    fn call(self, client: &Client, args: &CreateArgs) -> Call {
        let project = client.project(&args.name);
        match self {
            Self::CreateProject => {
                let new = NewProject { name: args.name.clone(), display_name: args.display_name.clone() };
                client.request(operations::create_project(&new)).untyped()
            }
            Self::CreateEnvironment(name) => {
                project.request(operations::create_environment(&NewEnvironment::new(name))).untyped()
            }
            Self::ProtectProd => protection::creation(&project.environment(PROD), Vec::new()).untyped(),
            Self::DeleteDefault => {
                project.environment(DEFAULT_ENVIRONMENT).request(operations::delete_environment()).untyped()
            }
        }
    }

    fn action(self, project: &str) -> String {
        match self {
            Self::CreateProject => format!("create the project {project}"),
            Self::CreateEnvironment(name) => format!("create the environment {name}"),
            Self::ProtectProd => format!("protect {PROD}"),
            Self::DeleteDefault => format!("delete the unused environment {DEFAULT_ENVIRONMENT}"),
        }
    }

    fn confirmation(self, project: &str) -> String {
        match self {
            Self::CreateProject => format!("Created the project {project}."),
            Self::CreateEnvironment(name) => format!("Created the environment {name}."),
            Self::ProtectProd => protection::confirmation(PROD),
            Self::DeleteDefault => format!("Deleted the unused environment {DEFAULT_ENVIRONMENT}."),
        }
    }

    fn failure(self, failure: Failure, project: &str) -> Failure {
        let failure = failure.during(format_args!("cannot {}", self.action(project)));
        if self == Self::CreateProject {
            return failure;
        }
        failure.advise(
            "the earlier steps are done. If you repeat the command, it takes only those that are missing",
        )
    }
}

/// The plan for a project that exists.
async fn complete_existing(client: &Client, project: &ProjectClient) -> Result<InitPlan> {
    let environments: Vec<EnvironmentBody> =
        whole(project.request(operations::list_environments())).pages().all().await?;
    let policies: Vec<PolicyBody> = project.request(operations::list_policies()).pages().all().await?;
    let protected: Vec<&str> = policies.iter().map(|policy| policy.environment.as_str()).collect();
    let mut filled = Vec::new();
    for EnvironmentBody { name, is_abstract, .. } in &environments {
        // An API key of the project cannot read an abstract environment.
        let is_read = name == PROD || *is_abstract != Some(true);
        if is_read
            && has_items(project.environment(name).request(operations::list_configs()).untyped()).await?
        {
            filled.push(name.as_str());
        }
    }

    let mut findings = vec![format!("The project {} exists already.", project.name())];
    for (what, names) in [("configs in", &filled), ("a policy for", &protected)] {
        if !names.is_empty() {
            findings.push(format!("It has {what} {}, which this command leaves alone.", names.join(", ")));
        }
    }
    if filled.contains(&PROD) && !protected.contains(&PROD) {
        findings.push(format!(
            "{PROD} is in use, and stays unprotected. To protect it: guardian env protect {PROD}"
        ));
    }

    let exists = |name: &str| environments.iter().any(|environment| environment.name == name);
    let mut is_default_unused = false;
    if exists(DEFAULT_ENVIRONMENT) {
        let reason = use_of_default(client, project, &environments, &protected)
            .await
            .unwrap_or_else(|failure| Some(format!("it may be in use ({})", failure.message())));
        is_default_unused = reason.is_none();
        findings.extend(
            reason.map(|reason| format!("The environment {DEFAULT_ENVIRONMENT} stays, because {reason}.")),
        );
    }

    let is_missing = |step: &InitStep| match *step {
        InitStep::CreateProject => false,
        InitStep::CreateEnvironment(name) => !exists(name),
        InitStep::ProtectProd => !filled.contains(&PROD) && !protected.contains(&PROD),
        InitStep::DeleteDefault => is_default_unused,
    };
    Ok(InitPlan { steps: ALL_STEPS.into_iter().filter(is_missing).collect(), findings })
}

/// Why `default` must stay, if anything depends on it. The server itself refuses the deletion only because of configs,
/// a policy, a rollout or an environment above it.
async fn use_of_default(
    client: &Client,
    project: &ProjectClient,
    environments: &[EnvironmentBody],
    protected: &[&str],
) -> Result<Option<String>> {
    let because = |reason: &str| Ok(Some(reason.to_owned()));
    let is_default = |name: &String| name == DEFAULT_ENVIRONMENT;
    if protected.contains(&DEFAULT_ENVIRONMENT) {
        return because("it has a policy");
    }
    for EnvironmentBody { name, base, is_abstract, description, .. } in environments {
        if base.as_ref().is_some_and(is_default) {
            return because(&format!("it is the base of {name}"));
        }
        if is_default(name) && (base.is_some() || *is_abstract == Some(true) || description.is_some()) {
            return because("somebody has set it up");
        }
    }

    let default = project.environment(DEFAULT_ENVIRONMENT);
    let configs = default.request(operations::list_configs()).untyped();
    let requests = project.request(operations::list_changes()).query("environment", DEFAULT_ENVIRONMENT);
    let lists = [
        (configs.clone(), "it has configs"),
        (configs.query("deleted", true), "it has deleted configs"),
        (requests.untyped(), "it has change requests"),
        (default.request(operations::list_contracts()).untyped(), "it has contracts"),
        (default.request(operations::list_instances()).untyped(), "instances read it"),
    ];
    for (call, reason) in lists {
        if has_items(call).await? {
            return because(reason);
        }
    }

    let webhooks: Vec<WebhookBody> = project.request(operations::list_webhooks()).pages().all().await?;
    if let Some(webhook) = webhooks.iter().find(|webhook| webhook.environments.iter().any(is_default)) {
        return because(&format!("webhook {} names it", webhook.id));
    }

    let call = client.request(operations::list_access()).query("project", project.name());
    let AccessReportBody { items, withheld, .. } = call.json().await?;
    if let Some(grant) = items.iter().find(|grant| grant.environments.iter().flatten().any(is_default)) {
        return because(&format!(
            "the access of {} names it",
            grant.name.as_ref().unwrap_or(&grant.principal)
        ));
    }
    if withheld.is_empty() { Ok(None) } else { because("an access that you may not see could name it") }
}

async fn has_items(list: Call) -> Result<bool> {
    Ok(list.pages::<IgnoredAny>().try_next().await?.is_some())
}
