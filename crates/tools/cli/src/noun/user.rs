//! `guardian user`: the users of the platform.

use super::offboarding::{self, OffboardArgs};
use super::personal_data::{self, EraseArgs};
use super::shown_once::{ShownOnce, if_lost};
use super::{api_key, scope, whole};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago, json_text};
use crate::prompt;
use clap::{Args, Subcommand};
use guardian_client::api::{
    Code, NewUserBody, PasswordResetTokenBody, UpdatedUserBody, UserApiKeysBody, UserBody, UserChangeBody,
    UserIdBody, operations,
};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::suggest::similar;

/// `guardian user`.
#[derive(Debug, Subcommand)]
pub enum UserCommand {
    /// List the users
    #[command(after_help = "Example: guardian user list")]
    List,
    /// Show a user
    #[command(after_help = "Example: guardian user get ed@example.org")]
    Get(UserArg),
    /// Create a user
    ///
    /// Without --password, the user signs in at an identity provider or needs a password reset.
    #[command(after_help = "Example: guardian user create ed@example.org --name Ed")]
    Create(CreateArgs),
    /// Change a user
    #[command(after_help = "Example: guardian user update ed@example.org --name 'Ed Smith'")]
    Update(UpdateArgs),
    /// Deactivate a user: all sessions end immediately
    #[command(after_help = "Example: guardian user deactivate ed@example.org --revoke-api-keys")]
    Deactivate(DeactivateArgs),
    /// End all access of a user who leaves
    ///
    /// Deactivates the user, and revokes their roles, invitations and open changes, and the API keys, join tokens, trust
    /// rules and webhooks that they created, changed or rotated. An API key or a webhook that you take over gets a new
    /// secret. Fails if anything remains, and can be repeated.
    #[command(after_help = "Example: guardian user offboard ed@example.org --dry-run")]
    Offboard(OffboardArgs),
    /// Print what is stored about a user, as JSON
    #[command(after_help = "Example: guardian user export ed@example.org")]
    Export(UserArg),
    /// Erase the name, addresses and credentials of a user for good. The id stays
    #[command(after_help = "Example: guardian user erase ed@example.org --revoke-api-keys")]
    Erase(EraseArgs),
    /// Shut a user out at once, even while the identity database is unavailable
    ///
    /// It needs every permission. Without the database, name the user by id. `guardian user confirm` removes the lock.
    /// The user's open change requests and approvals are withdrawn.
    #[command(after_help = "Example: guardian user lock ed@example.org")]
    Lock(UserArg),
    /// List the users who are locked by an administrator, or after a restore of the identity database
    #[command(after_help = "Example: guardian user locked")]
    Locked,
    /// Unlock a user, with the roles and credentials that the identity database has
    #[command(after_help = "Example: guardian user confirm ed@example.org")]
    Confirm(UserArg),
    /// List the API keys that a user created
    #[command(after_help = "Example: guardian user api-keys ed@example.org")]
    ApiKeys(UserArg),
    /// Create a token with which a user sets a new password
    #[command(after_help = "Example: guardian user reset-password ed@example.org")]
    ResetPassword(UserArg),
    /// Remove the second factor of a user who has lost it
    #[command(after_help = "Example: guardian user remove-second-factor ed@example.org")]
    RemoveSecondFactor(UserArg),
    /// Show or lift the delay after failed sign-ins
    #[command(after_help = "Example: guardian user sign-in-delay ed@example.org --lift")]
    SignInDelay {
        /// E-mail address or id
        user: String,
        /// Reset the account's counters of failures
        #[arg(long)]
        lift: bool,
    },
}

/// A user.
#[derive(Args, Debug)]
pub struct UserArg {
    /// E-mail address or id
    user: String,
}

/// `guardian user create`.
#[derive(Args, Debug)]
pub struct CreateArgs {
    /// E-mail address
    email: String,
    /// Display name
    #[arg(long, value_name = "TEXT")]
    name: String,
    /// Ask for a first password
    #[arg(long)]
    password: bool,
    /// Require a second factor
    #[arg(long)]
    second_factor: bool,
}

/// `guardian user update`.
#[derive(Args, Debug)]
pub struct UpdateArgs {
    /// E-mail address or id
    user: String,
    /// New e-mail address
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// New display name
    #[arg(long, value_name = "TEXT")]
    name: Option<String>,
    /// active or deactivated
    #[arg(long, value_name = "STATUS", value_parser = ["active", "deactivated"])]
    status: Option<String>,
    /// Whether a second factor is required
    #[arg(long, value_name = "true|false")]
    second_factor: Option<bool>,
}

/// `guardian user deactivate`.
#[derive(Args, Debug)]
pub struct DeactivateArgs {
    /// E-mail address or id
    user: String,
    /// Also revoke the API keys, join tokens and trust rules that the user created
    #[arg(long)]
    revoke_api_keys: bool,
}

async fn locked(invocation: &Invocation) -> Result<Vec<UserBody>> {
    Ok(whole(invocation.request(operations::list_locked_users())?).pages().all().await?)
}

/// Names the locked users, or the one with the id `only`: their status does not show a lock.
async fn note_locks(invocation: &Invocation, only: Option<&str>) {
    for user in locked(invocation).await.unwrap_or_default() {
        if only.is_none_or(|id| id == user.id) {
            crate::output::note(&format!("{0} is locked until: guardian user confirm {0}", user.email));
        }
    }
}

pub async fn run(invocation: &Invocation, command: UserCommand) -> Result {
    let client = invocation.client()?;
    let out = &invocation.out;
    let table = |what| {
        ListTable::new(what, "EMAIL", |user: &UserBody| user.email.clone())
            .column("NAME", |user| user.name.clone())
            .column("STATUS", |user| user.status.clone())
            .column("CREATED", |user| ago(&user.created_at))
            .column("ID", |user| user.id.clone())
    };

    match command {
        UserCommand::List => {
            out.list(&whole(client.request(operations::list_users())).pages().all().await?, &table("users"))?;
            note_locks(invocation, None).await;
            Ok(())
        }
        UserCommand::Lock(UserArg { user }) => super::user_lock::run(invocation, &user).await,
        UserCommand::Locked => out.list(&locked(invocation).await?, &table("locked users")),
        UserCommand::Confirm(UserArg { user }) => {
            let id = id(invocation, &user).await?;
            // A caller who may confirm users may lack the permission to list them.
            let was_free = locked(invocation).await.is_ok_and(|all| all.iter().all(|user| user.id != id));
            client.request(operations::confirm_user(&id)).send().await?;
            out.text(&if was_free { format!("{user} is not locked.") } else { format!("Unlocked {user}.") })
        }
        UserCommand::Get(UserArg { user }) => {
            let found: UserBody =
                client.request(operations::get_user(&id(invocation, &user).await?)).json().await?;
            out.details(&found, &user)?;
            note_locks(invocation, Some(&found.id)).await;
            Ok(())
        }
        UserCommand::Create(CreateArgs { email, name, password, second_factor }) => {
            let password = if password { Some(prompt::secret("First password")?) } else { None };
            let body = NewUserBody { email, name, password, second_factor_required: second_factor };
            let user: UserBody = client.request(operations::create_user(&body)).json().await?;
            out.value(&user, &user.id, || format!("Created the user {}.", user.email))
        }
        UserCommand::Update(UpdateArgs { user, email, name, status, second_factor }) => {
            let body = UserChangeBody {
                email,
                name,
                status,
                second_factor_required: second_factor,
                revoke_api_keys: false,
            };
            let call = client.request(operations::update_user(&id(invocation, &user).await?, &body));
            let changed: UpdatedUserBody = call.json().await?;
            out.value(&changed, &user, || format!("Changed the user {}.", changed.user.email))?;
            if changed.api_keys.is_some() {
                offboarding::note_rest(invocation, &changed.user.id, &[], &[]).await;
            }
            Ok(())
        }
        UserCommand::Deactivate(args) => deactivate(invocation, args).await,
        UserCommand::Offboard(args) => {
            offboarding::offboard(invocation, &id(invocation, &args.user).await?, args).await
        }
        UserCommand::Export(UserArg { user }) => {
            personal_data::export(invocation, operations::export_user_data(&id(invocation, &user).await?))
                .await
        }
        UserCommand::Erase(args) => {
            personal_data::erase(invocation, &id(invocation, &args.user).await?, &args).await
        }
        UserCommand::ApiKeys(UserArg { user }) => made_keys(invocation, &id(invocation, &user).await?).await,
        UserCommand::ResetPassword(UserArg { user }) => reset_password(invocation, &user).await,
        UserCommand::SignInDelay { user, lift } => {
            super::limited::sign_in_delay(invocation, &user, &id(invocation, &user).await?, lift).await
        }
        UserCommand::RemoveSecondFactor(UserArg { user }) => {
            client
                .request(operations::remove_user_second_factor(&id(invocation, &user).await?))
                .send()
                .await?;
            out.text(&format!("{user} no longer has a second factor."))
        }
    }
}

async fn reset_password(invocation: &Invocation, user: &str) -> Result {
    scope::refuse_target(invocation, "the token gives all the access that the user has")?;
    let call = invocation.request(operations::reset_user_password(&id(invocation, user).await?))?;
    let advice = |_: &str| "repeat the command to get another token".to_owned();
    let reset: PasswordResetTokenBody = call.json().await.map_err(|error| if_lost(error, advice))?;

    let text = format!(
        "Give this token to {user}, for `guardian account reset-password`:\n{}",
        reset.token.expose()
    );
    // Scripts read the whole response from `-o raw`.
    ShownOnce { name: user, raw: &json_text(&reset)?, text: &text }.print(&invocation.out, &reset)
}

async fn deactivate(invocation: &Invocation, args: DeactivateArgs) -> Result {
    let DeactivateArgs { user, revoke_api_keys } = args;
    let id = id(invocation, &user).await?;
    let before = offboarding::before_revocation(invocation, &id, revoke_api_keys).await;

    let call = invocation.request(operations::deactivate_user(&id))?;
    let changed: UpdatedUserBody =
        call.query_if("revoke_api_keys", revoke_api_keys.then_some(true)).json().await?;
    invocation.out.value(&changed, &user, || {
        let left = changed.api_keys.as_ref().map_or(0, |keys| keys.active.len() as u64 + keys.more);
        let keys =
            format!("{left} API keys that the user created are still valid: guardian user api-keys {user}");
        format!("{user} is deactivated.{}", if left > 0 { format!(" {keys}") } else { String::new() })
    })?;
    offboarding::note_rest(invocation, &id, &before, &[]).await;
    Ok(())
}

async fn made_keys(invocation: &Invocation, id: &str) -> Result {
    let keys: UserApiKeysBody = invocation.request(operations::list_user_api_keys(id))?.json().await?;
    let table =
        ListTable::new("valid API keys of the user", "ID", |key: &guardian_client::api::ApiKeyBody| {
            key.id.clone()
        })
        .column("PROJECT", |key| key.project.clone().unwrap_or_default())
        .column("NAME", |key| key.name.clone());
    invocation.out.list(&keys.active, &api_key::with_limits(table, &keys.active))?;

    if keys.more > 0 {
        crate::output::note(&format!("warning: valid API keys that are not listed: {}", keys.more));
    }
    let listed: Vec<&str> = keys.active.iter().map(|key| key.id.as_str()).collect();
    offboarding::note_rest(invocation, id, &[], &listed).await;
    Ok(())
}

/// Resolves an e-mail address to a user id. Returns ids and group names unchanged.
pub async fn id(invocation: &Invocation, name: &str) -> Result<String> {
    if !name.contains('@') {
        return Ok(name.to_owned());
    }
    let lookup = invocation.request(operations::get_user_id())?.query("email", name);
    let lookup = lookup.query_if("project", invocation.target.project_name().ok());
    let refusal = match lookup.json::<UserIdBody>().await {
        Ok(found) => return Ok(found.id),
        Err(error) => Failure::from(error),
    };
    if refusal.status != exit::NOT_FOUND {
        return Err(refusal);
    }

    // The list has similar addresses. It also finds the user if the project of the context does not exist.
    let users = match whole(invocation.request(operations::list_users())?).pages::<UserBody>().all().await {
        Err(error) if error.code() == Some(Code::Forbidden) && refusal.code == Some(Code::UserNotFound) => {
            let missing = Failure::new(exit::NOT_FOUND, format!("there is no user {name} that you may see"));
            return Err(
                missing.advise("check the address, or give the id that `guardian whoami` shows to the user")
            );
        }
        listed => listed?,
    };
    if let Some(user) = users.iter().find(|user| user.email.eq_ignore_ascii_case(name)) {
        return Ok(user.id.clone());
    }

    let missing = Failure::new(exit::NOT_FOUND, format!("there is no user {name}"));
    Err(match similar(name, users.iter().map(|user| user.email.as_str())) {
        Some(similar) => missing.advise(format!("did you mean `{similar}`?")),
        None => missing.advise("see the users: guardian user list"),
    })
}
