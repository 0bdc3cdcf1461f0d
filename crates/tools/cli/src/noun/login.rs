//! `guardian login`, `logout`, `whoami` and `can`.

use crate::invocation::Invocation;
use crate::output::{ListTable, ago, note};
use crate::prompt;
use clap::Args;
use guardian_client::api::{
    ActionItem, ApiKeyCallerBody, CallerBody, CodeLoginBody, GrantBody, List, LoginBody, PERMISSIONS,
    ProviderBody, ProviderRedirectBody, SecondFactorBody, SignInBody, SignInResultBody, UserCallerBody,
    operations,
};
use guardian_client::{Client, Credential, Method, SessionFile, Tokens};
use guardian_toolkit::context::{Context, ContextFile, Options};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::fmt::Write as _;

/// The context that a sign-in creates if there is none.
const CONTEXT: &str = "default";
/// The name of the device in the list of sessions.
const DEVICE: &str = "guardian on the command line";

/// `guardian login`.
#[derive(Args, Debug)]
pub struct LoginArgs {
    /// E-mail address
    #[arg(long, value_name = "ADDRESS", conflicts_with = "provider")]
    email: Option<String>,
    /// Sign in at this identity provider
    #[arg(long, value_name = "NAME")]
    provider: Option<String>,
    /// Sign in with a code from the page Account of the web console. For users with a security key
    #[arg(long, conflicts_with_all = ["email", "provider"])]
    code: bool,
}

/// `guardian can`.
#[derive(Args, Debug)]
pub struct CanArgs {
    /// Key of a config, which need not exist
    key: Option<String>,
}

/// Signs in and stores the session in the context.
pub async fn login(invocation: &Invocation, args: LoginArgs, options: &Options) -> Result {
    let (name, session) = context(invocation, options)?;
    let client = invocation.target.client_as(Credential::None)?;
    let signed = match args.provider {
        Some(provider) => at_provider(&client, &provider).await?,
        None if args.code => with_code(&client).await?,
        None => with_password(&client, args.email).await?,
    };

    let signed = match signed {
        SignInResultBody::Signed(signed) => *signed,
        SignInResultBody::Challenge(challenge) => {
            if prompt::is_terminal() {
                note(
                    "With a security key, sign in at the web console instead, and then run: guardian login --code",
                );
            }
            let code = prompt::secret("Code of your second factor, or a recovery code")?;
            // TOTP codes have six digits, and recovery codes are longer.
            let is_code = code.expose().len() <= 8;
            let (code, recovery_code) = if is_code { (Some(code), None) } else { (None, Some(code)) };
            let body = SecondFactorBody { challenge: challenge.challenge, code, recovery_code };
            client.request(operations::verify_second_factor(&body)).json::<SignInBody>().await?
        }
    };

    let tokens =
        Tokens::of(&signed).ok_or_else(|| Failure::new(exit::FAILED, "the server sent no tokens"))?;
    session.write(&tokens)?;
    if signed.second_factor_enrolment_required {
        note("Set up a second factor first: guardian account second-factor enable");
    }
    invocation.out.text(&format!("Signed in as {} in the context {name}.", signed.user.email))
}

/// The context that stores the session. If there is no context, creates one with the servers from the options.
fn context(invocation: &Invocation, options: &Options) -> Result<(String, SessionFile)> {
    let target = &invocation.target;
    if let (Some(name), Some(session)) = (target.context_name(), target.session()) {
        // Later commands send the tokens to the servers of the context, so they must come from one of these.
        let own = &target.file().get(name)?.servers;
        let asked = target.servers()?;
        let is_own =
            |server: &str| own.iter().any(|own| own.trim_end_matches('/') == server.trim_end_matches('/'));
        if let Some(other) = asked.iter().find(|server| !own.is_empty() && !is_own(server)) {
            let advice = format!("guardian context set NAME --server {other}; guardian login --context NAME");
            return Err(
                Failure::usage(format!("{other} is not a server of the context {name}")).advise(advice)
            );
        }

        target.file().create_folder()?;
        return Ok((name.to_owned(), session));
    }

    let mut file = ContextFile::read_for_change()?;
    if file.content.contexts.contains_key(CONTEXT) {
        return Err(Failure::usage("there is no current context").advise("use --context NAME"));
    }
    let context = Context {
        servers: target.servers()?.to_vec(),
        project: options.project.clone(),
        environment: options.environment.clone(),
        ..Context::default()
    };
    file.content.contexts.insert(CONTEXT.to_owned(), context);
    file.content.current = Some(CONTEXT.to_owned());
    file.write()?;
    Ok((CONTEXT.to_owned(), SessionFile::new(file.session(CONTEXT))))
}

async fn with_password(client: &Client, email: Option<String>) -> Result<SignInResultBody> {
    let email = match email {
        Some(email) => email,
        None => prompt::text("E-mail address", "--email ADDRESS")?,
    };
    let password = prompt::secret("Password")?;
    let body = LoginBody { email, password, device: DEVICE.to_owned() };
    Ok(client.request(operations::login(&body)).json().await?)
}

async fn with_code(client: &Client) -> Result<SignInResultBody> {
    let mut body = CodeLoginBody::new(prompt::pasted_secret("Sign-in code")?);
    DEVICE.clone_into(&mut body.device);
    Ok(client.request(operations::login_with_code(&body)).untyped().json().await?)
}

/// Signs in with a browser. The provider redirects the browser to a page of Guardian, which cannot return the
/// result to this program. The user therefore pastes the URL of that page into the terminal.
async fn at_provider(client: &Client, provider: &str) -> Result<SignInResultBody> {
    let providers: List<ProviderBody> = client.request(operations::list_providers()).json().await?;
    if !providers.items.iter().any(|item| item.name == provider) {
        let names: Vec<String> = providers.items.into_iter().map(|item| item.name).collect();
        let known = if names.is_empty() {
            "there are none".to_owned()
        } else {
            format!("choose from {}", names.join(", "))
        };
        return Err(
            Failure::new(exit::NOT_FOUND, format!("there is no identity provider {provider}")).advise(known)
        );
    }
    let begun = client.request(operations::begin_provider_sign_in(provider)).send().await?;
    let cookie = begun.header("set-cookie").and_then(|cookie| cookie.split(';').next()).unwrap_or_default();
    let ProviderRedirectBody { location } = begun.json()?;
    note(&format!("Open this page in a browser and sign in:\n\n{location}\n"));
    note("The last page says that the sign-in was refused. This is expected: copy its address.");
    let address = prompt::pasted_secret("Address of the last page")?;
    let query = address.expose().split_once('?').map_or_default(|(_, query)| query).to_owned();
    if !query.contains("code=") || !query.contains("state=") {
        return Err(Failure::usage(
            "the address has no code: copy the whole address, including the part after the question mark",
        ));
    }
    let path = format!("/api/v1/auth/providers/{provider}/callback?{query}");
    Ok(client.call_path(Method::GET, path).header("Cookie", cookie).json().await?)
}

/// Ends the session of the context.
pub async fn logout(invocation: &Invocation) -> Result {
    let session = invocation.target.session().filter(|session| session.path().exists());
    let Some(session) = session else { return invocation.out.text("You are not signed in.") };
    let client = invocation.target.client_as(Credential::Session(session.clone()))?;
    let ended = client.request(operations::logout()).send().await;
    session.remove()?;
    match ended.map_err(Failure::from) {
        // `FORBIDDEN` counts as success: it means that the session had already ended.
        Err(failure) if failure.status != exit::FORBIDDEN => {
            Err(failure
                .advise("your tokens were deleted here; revoke the session with: guardian session revoke"))
        }
        _ => invocation.out.text("Signed out."),
    }
}

/// Shows the caller with its permissions.
pub async fn whoami(invocation: &Invocation) -> Result {
    let who: CallerBody = invocation.request(operations::me())?.json().await?;
    let (name, text) = match &who {
        CallerBody::User(me) => (&me.user.email, user_summary(me)),
        CallerBody::Key(key) => (&key.api_key.id, api_key(key)),
    };
    invocation.out.value(&who, name, || text)
}

/// Lists the permissions of the caller in the environment, or on a config.
pub async fn can(invocation: &Invocation, args: CanArgs) -> Result {
    let target = &invocation.target;
    let call = invocation.request(operations::list_actions())?.query("project", target.project_name()?);
    let actions =
        call.query("environment", target.environment_name()).query_if("key", args.key).pages().all().await?;
    let table = ListTable::new("permissions", "PERMISSION", |action: &ActionItem| action.permission.clone())
        .column("ALLOWED", |action| if action.allowed { "yes" } else { "no" }.to_owned())
        .column("REASON", |action| action.reason.clone().unwrap_or_default());
    invocation.out.list(&actions, &table)
}

fn user_summary(me: &UserCallerBody) -> String {
    let mut text = format!("{} ({}), user {}", me.user.name, me.user.email, me.user.id);
    for GrantBody { role, project, environments, key_prefixes, .. } in &me.grants {
        let place =
            project.as_ref().map_or_else(|| "all projects".to_owned(), |name| format!("project {name}"));
        // Writing to a `String` does not fail.
        let _ =
            write!(text, "\n{role} in {place}{}", scope(environments.as_deref(), key_prefixes.as_deref()));
    }
    text
}

fn api_key(key: &ApiKeyCallerBody) -> String {
    let ApiKeyCallerBody { api_key: key, secret_expires_at } = key;
    let place =
        key.project.as_ref().map_or_else(|| "all projects".to_owned(), |name| format!("project {name}"));
    let scope = scope(key.environments.as_deref(), key.key_prefixes.as_deref());
    let mut text = format!("API key {} ({}) in {place}{scope}", key.name, key.id);
    if let Some(until) = secret_expires_at {
        // Writing to a `String` does not fail.
        let _ = write!(text, "\nThe secret expires {}.", ago(until));
    }
    let has_all = PERMISSIONS.iter().all(|name| key.permissions.iter().any(|own| own == name));
    let permissions = if has_all { "all".to_owned() } else { key.permissions.join(", ") };
    let _ = write!(text, "\nPermissions: {permissions}");
    text
}

fn scope(environments: Option<&[String]>, prefixes: Option<&[String]>) -> String {
    let part = |what: &str, names: Option<&[String]>| {
        names.map_or_default(|names| format!(", {what} {}", names.join(", ")))
    };
    part("environments", environments) + &part("keys that begin with", prefixes)
}
