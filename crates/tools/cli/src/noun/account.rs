//! `guardian account`: users manage their own accounts.

use super::scope;
use super::shown_once::{if_lost, rescue};
use crate::invocation::Invocation;
use crate::output::{ListTable, ago, note};
use crate::prompt;
use clap::{Args, Subcommand};
use guardian_client::api::{
    BootstrapBody, EnrolmentBody, EnrolmentRequestBody, PasswordBody, PasswordProofBody, PasswordResetBody,
    RecoveryCodesBody, RegisterBody, SecondFactorCodeBody, SecondFactorsBody, Secret, SecurityKeyBody,
    SignInCodeBody, UserBody, operations,
};
use guardian_client::{Client, Credential};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// `guardian account`.
#[derive(Debug, Subcommand)]
pub enum AccountCommand {
    /// Register with an invitation
    #[command(after_help = "Example: guardian account register ed@example.org --name Ed")]
    Register(NewAccountArgs),
    /// Create the first administrator with the bootstrap token of the cluster
    #[command(after_help = "Example: guardian account bootstrap root@example.org --name Root")]
    Bootstrap(NewAccountArgs),
    /// Change your password. All other sessions end
    #[command(after_help = "Example: guardian account password")]
    Password,
    /// Set a new password with a reset token
    #[command(after_help = "Example: guardian account reset-password")]
    ResetPassword,
    /// Your second factor
    #[command(subcommand)]
    SecondFactor(SecondFactorCommand),
    /// Your security keys and passkeys. The web console adds them
    #[command(subcommand)]
    SecurityKey(SecurityKeyCommand),
    /// Print a code for `guardian login --code` on another machine. Needs a sign-in in the last ten minutes
    #[command(after_help = "Example: guardian account sign-in-code")]
    SignInCode,
    /// Print what is stored about you, as JSON
    #[command(after_help = "Example: guardian account export")]
    Export,
}

/// `guardian account security-key`.
#[derive(Debug, Subcommand)]
pub enum SecurityKeyCommand {
    /// List your security keys
    #[command(after_help = "Example: guardian account security-key list")]
    List,
    /// Remove a security key
    #[command(after_help = "Example: guardian account security-key remove 9c56cc51…")]
    Remove {
        /// Id of the key
        id: String,
    },
}

/// A new account.
#[derive(Args, Debug)]
pub struct NewAccountArgs {
    /// E-mail address
    email: String,
    /// Display name
    #[arg(long, value_name = "TEXT")]
    name: String,
}

/// `guardian account second-factor`.
#[derive(Debug, Subcommand)]
pub enum SecondFactorCommand {
    /// Set up a second factor, and print recovery codes
    #[command(after_help = "Example: guardian account second-factor enable")]
    Enable,
    /// Replace the recovery codes
    #[command(after_help = "Example: guardian account second-factor recovery-codes")]
    RecoveryCodes,
    /// Remove the second factor
    #[command(after_help = "Example: guardian account second-factor disable")]
    Disable,
}

pub async fn run(invocation: &Invocation, command: AccountCommand) -> Result {
    let anonymous = || invocation.target.client_as(Credential::None);
    match command {
        AccountCommand::Export => {
            super::personal_data::export(invocation, operations::export_own_data()).await
        }
        AccountCommand::Register(NewAccountArgs { email, name }) => {
            let invitation = prompt::secret("Invitation token")?;
            let password = new_password()?;
            let body = RegisterBody { email, name, password, invitation: Some(invitation) };
            created(invocation, &anonymous()?.request(operations::register(&body)).json().await?)
        }
        AccountCommand::Bootstrap(NewAccountArgs { email, name }) => {
            let token = prompt::secret("Bootstrap token")?;
            let body = BootstrapBody { token, email, name, password: new_password()? };
            created(invocation, &anonymous()?.request(operations::bootstrap(&body)).json().await?)
        }
        AccountCommand::Password => {
            let body =
                PasswordBody { current_password: prompt::secret("Password")?, new_password: new_password()? };
            invocation.request(operations::change_password(&body))?.send().await?;
            invocation.out.text("Your password is changed.")
        }
        AccountCommand::ResetPassword => {
            let body =
                PasswordResetBody { token: prompt::secret("Reset token")?, new_password: new_password()? };
            anonymous()?.request(operations::reset_password(&body)).send().await?;
            invocation.out.text("Your password is changed. Sign in: guardian login")
        }
        AccountCommand::SecurityKey(command) => security_key(invocation, command).await,
        AccountCommand::SignInCode => {
            scope::refuse_target(invocation, "the code gives all the access that you have")?;
            let made: SignInCodeBody = invocation.request(operations::create_sign_in_code())?.json().await?;
            if invocation.out.format() == Some(crate::output::Format::Raw) {
                return invocation.out.text(made.code.expose());
            }
            invocation.out.value(&made, made.code.expose(), || made.code.expose().to_owned())
        }
        AccountCommand::SecondFactor(command) => {
            second_factor(invocation, &invocation.client()?, command).await
        }
    }
}

async fn security_key(invocation: &Invocation, command: SecurityKeyCommand) -> Result {
    match command {
        SecurityKeyCommand::List => {
            let factors: SecondFactorsBody =
                invocation.request(operations::list_security_keys())?.json().await?;
            let table = ListTable::new("security keys", "ID", |key: &SecurityKeyBody| key.id.clone())
                .column("NAME", |key| key.name.clone())
                .column("LAST USED", |key| key.last_used_at.as_deref().map_or_default(ago));
            invocation.out.list(&factors.security_keys, &table)
        }
        SecurityKeyCommand::Remove { id } => {
            let body = EnrolmentRequestBody { password: Some(prompt::secret("Password")?) };
            invocation.request(operations::remove_security_key(&id, &body))?.send().await?;
            invocation.out.text("The security key is removed.")
        }
    }
}

fn created(invocation: &Invocation, user: &UserBody) -> Result {
    let text = || format!("Created the user {}. Sign in: guardian login --email {}", user.email, user.email);
    invocation.out.value(user, &user.id, text)
}

fn new_password() -> Result<Secret> {
    let password = prompt::secret("New password")?;
    if prompt::is_terminal() && prompt::secret("Once more")? != password {
        return Err(Failure::new(exit::USAGE, "the passwords differ"));
    }
    Ok(password)
}

async fn second_factor(invocation: &Invocation, client: &Client, command: SecondFactorCommand) -> Result {
    let advice = |_: &str| {
        "there may be recovery codes that you did not get; replace them: guardian account second-factor recovery-codes".to_owned()
    };
    let password = prompt::secret("Password")?;

    match command {
        SecondFactorCommand::Enable => {
            let body = EnrolmentRequestBody { password: Some(password) };
            let EnrolmentBody { secret, uri } =
                client.request(operations::enrol_second_factor(&body)).json().await?;
            note(&format!(
                "Add this secret to the app on your device:\n\n{}\n\n{}\n",
                secret.expose(),
                uri.expose()
            ));

            let code = prompt::secret("Code from the device")?;
            let codes: RecoveryCodesBody = client
                .request(operations::confirm_second_factor(&SecondFactorCodeBody { code }))
                .json()
                .await
                .map_err(|error| if_lost(error, advice))?;
            print(invocation, &codes)
        }
        SecondFactorCommand::RecoveryCodes => {
            let codes: RecoveryCodesBody = client
                .request(operations::replace_recovery_codes(&PasswordProofBody { password }))
                .json()
                .await
                .map_err(|error| if_lost(error, advice))?;
            print(invocation, &codes)
        }
        SecondFactorCommand::Disable => {
            client.request(operations::remove_second_factor(&PasswordProofBody { password })).send().await?;
            invocation.out.text("You no longer have a second factor.")
        }
    }
}

fn print(invocation: &Invocation, codes: &RecoveryCodesBody) -> Result {
    let lines = codes.recovery_codes.iter().map(Secret::expose).collect::<Vec<_>>().join("\n");
    let text =
        format!("Recovery codes, each for one sign-in without the device. They are shown only now:\n{lines}");
    rescue(invocation.out.value(codes, &lines, || text.clone()), &text)
}
