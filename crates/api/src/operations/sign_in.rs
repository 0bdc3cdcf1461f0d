//! The operations on sign-in.

use super::parameters::{CALLBACK_QUERY, MODE_QUERY, REDIRECT_QUERY};
use super::refusals::{ANONYMOUS, BODY, IDENTITY};
use crate::operation::response::{BodyForm, BodySchema, status};
use crate::operation::{AnyBody, Handling, InCluster, operations};
use crate::{
    BootstrapBody, Code, CodeLoginBody, List, LoginBody, NoBody, ProviderBody, ProviderRedirectBody,
    RefreshBody, RegisterBody, SecondFactorBody, SignInBody, SignInCodeBody, SignInResultBody, UserBody,
};

const KEY_SET: &[BodyForm] = &[BodyForm::new("application/json", BodySchema::AnyJson).example(
    r#"{"keys": [{"kty": "OKP", "crv": "Ed25519", "use": "sig", "alg": "EdDSA", "kid": "kPrK_qmxVWaY",
        "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}"#,
)];

operations! {
    tag "auth";

    /// Create the first administrator
    ///
    /// Needs the bootstrap token. Works only while there are no users.
    POST "/api/v1/auth/bootstrap"
    bootstrap(InCluster) takes BootstrapBody -> UserBody {
        is_anonymous: true,
        handling: Handling::SignIn,
        responses: &[status(201, "The user")],
        refusals: &[
            ANONYMOUS, BODY,
            &[
                Code::Unauthenticated, Code::RegistrationClosed, Code::SignInFailed, Code::Taken,
                Code::NetworkNotAllowed, Code::Contended, Code::InvalidName,
            ],
        ],
    }

    /// Register an account
    ///
    /// Needs an invitation, unless registration is open.
    POST "/api/v1/auth/register"
    register(InCluster) takes RegisterBody -> UserBody {
        is_anonymous: true,
        handling: Handling::SignIn,
        responses: &[status(201, "The user")],
        refusals: &[
            ANONYMOUS, BODY,
            &[
                Code::Unauthenticated, Code::RegistrationClosed, Code::ProjectSuspended,
                Code::InvitationNotFound, Code::Taken, Code::QuotaExceeded, Code::InvalidName,
            ],
        ],
    }

    /// Sign in
    ///
    /// An unknown user, a wrong password and a deactivated account have the same response. A user with a second
    /// factor receives a challenge.
    POST "/api/v1/auth/login"
    login(InCluster) takes LoginBody -> SignInResultBody {
        is_anonymous: true,
        handling: Handling::Login,
        parameters: &[MODE_QUERY],
        responses: &[status(200, "The session, or the challenge for the second factor")],
        refusals: &[
            ANONYMOUS, BODY, &[Code::SignInFailed, Code::CsrfFailed, Code::InvalidName, Code::UserLocked],
        ],
    }

    /// Complete a sign-in with the second factor
    POST "/api/v1/auth/second-factor"
    verify_second_factor(InCluster) takes SecondFactorBody -> SignInBody {
        is_anonymous: true,
        handling: Handling::Token,
        parameters: &[MODE_QUERY],
        responses: &[status(200, "The session")],
        refusals: &[
            ANONYMOUS, BODY,
            &[Code::SecondFactorFailed, Code::CsrfFailed, Code::UserLocked, Code::ClusterKeyMissing],
        ],
    }

    /// Refresh a session
    ///
    /// A refresh token works once. Reusing it revokes the session, unless the same client retries within 10 seconds: that
    /// retry gets the same response. A browser sends an empty object and its cookie.
    POST "/api/v1/auth/refresh"
    refresh(InCluster) takes RefreshBody -> SignInBody {
        is_anonymous: true,
        handling: Handling::Token,
        responses: &[status(200, "The session")],
        refusals: &[ANONYMOUS, BODY, &[Code::SessionOver, Code::CsrfFailed]],
    }

    /// Sign out
    ///
    /// Revokes the caller's session, immediately and on every node. If a browser's access token has expired, its refresh
    /// cookie identifies the session. The cookies are removed in any case.
    POST "/api/v1/auth/logout"
    logout(InCluster) -> NoBody {
        responses: &[status(204, "The session has ended")],
        refusals: &[IDENTITY, &[Code::SessionOver, Code::TooManyAttempts]],
    }

    /// Read the public keys of access tokens
    ///
    /// A JWK set (RFC 7517), for services that verify access tokens themselves.
    GET "/.well-known/jwks.json"
    jwks(InCluster) -> AnyBody {
        is_anonymous: true,
        responses: &[status(200, "The JWK set").content(KEY_SET)],
        refusals: &[ANONYMOUS],
    }

    /// List identity providers
    GET "/api/v1/auth/providers"
    list_providers(InCluster) -> List<ProviderBody> {
        is_anonymous: true,
        responses: &[status(200, "The identity providers")],
        refusals: &[ANONYMOUS],
    }

    /// Start a sign-in at an identity provider
    ///
    /// Sets a cookie that the callback needs, and returns the URL for the browser.
    POST "/api/v1/auth/providers/{provider}/begin"
    begin_provider_sign_in(InCluster, provider: &str) -> ProviderRedirectBody {
        is_anonymous: true,
        handling: Handling::SignIn,
        parameters: &[MODE_QUERY, REDIRECT_QUERY],
        responses: &[status(200, "The URL for the browser")],
        refusals: &[ANONYMOUS, &[Code::ProviderNotFound, Code::ProviderInvalid, Code::ProviderUnavailable]],
    }

    /// Finish a sign-in at an identity provider
    ///
    /// The identity provider redirects the browser here. After `redirect=console`, the response is a redirect to the console.
    GET "/api/v1/auth/providers/{provider}/callback"
    finish_provider_sign_in(InCluster, provider: &str) -> SignInResultBody {
        is_anonymous: true,
        handling: Handling::Callback,
        parameters: &[CALLBACK_QUERY],
        responses: &[
            status(200, "The session, or the challenge for the second factor"),
            status(303, "The redirect to the console").content(&[]),
        ],
        refusals: &[
            ANONYMOUS,
            &[
                Code::ProviderNotFound, Code::ProviderInvalid, Code::ProviderUnavailable,
                Code::ProviderRefused, Code::RegistrationClosed, Code::SignInFailed, Code::Taken,
                Code::UserLocked, Code::ProjectSuspended,
            ],
        ],
    }

    /// Create a sign-in code
    ///
    /// For a program that cannot use a security key. The caller must have signed in within ten minutes, and not with a
    /// code. The code works once, for ten minutes, while the caller's session is open. It replaces the user's previous code.
    POST "/api/v1/auth/codes"
    create_sign_in_code(InCluster) -> SignInCodeBody {
        responses: &[status(201, "The code")],
        refusals: &[IDENTITY],
    }

    /// Sign in with a code
    POST "/api/v1/auth/codes/login"
    login_with_code(InCluster) takes CodeLoginBody -> SignInBody {
        is_anonymous: true,
        handling: Handling::Token,
        parameters: &[MODE_QUERY],
        responses: &[status(200, "The session")],
        refusals: &[ANONYMOUS, BODY, &[Code::SignInFailed, Code::UserLocked]],
    }
}
