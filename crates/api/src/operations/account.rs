//! The operations on the caller's own account and second factors.

use super::parameters::{EXCEPT_CURRENT_QUERY, MODE_QUERY};
use super::refusals::{ANONYMOUS, BODY, IDENTITY};
use crate::operation::response::status;
use crate::operation::{Handling, InCluster, operations};
use crate::{
    AddedSecurityKeyBody, CallerBody, Code, EnrolmentBody, EnrolmentRequestBody, KeyChallengeBody,
    KeyChallengeRequestBody, KeyOptionsBody, KeyResponseBody, List, NewSecurityKeyBody, NoBody, PasswordBody,
    PasswordProofBody, PasswordResetBody, RecoveryCodesBody, RevokedSessionsBody, SecondFactorCodeBody,
    SecondFactorsBody, SessionBody, SignInBody,
};

operations! {
    tag "auth";

    /// Read the caller
    ///
    /// The user with their grants, or the API key with its permissions, scope and expiry.
    GET "/api/v1/auth/me"
    me(InCluster) -> CallerBody {
        responses: &[status(200, "The user or the API key")],
        refusals: &[IDENTITY, &[Code::UserNotFound]],
    }

    /// List the caller's sessions
    ///
    /// Newest first.
    GET "/api/v1/auth/sessions"
    list_own_sessions(InCluster) -> List<SessionBody> {
        responses: &[status(200, "The sessions")],
        refusals: &[IDENTITY, &[Code::UserNotFound]],
    }

    /// Revoke all sessions of the caller
    ///
    /// Every node refuses previously issued access tokens.
    DELETE "/api/v1/auth/sessions"
    revoke_own_sessions(InCluster) -> RevokedSessionsBody {
        parameters: &[EXCEPT_CURRENT_QUERY],
        responses: &[status(200, "The number of revoked sessions")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::SessionNotFound]],
    }

    /// Revoke one session of the caller
    DELETE "/api/v1/auth/sessions/{session}"
    revoke_own_session(InCluster, session: &str) -> NoBody {
        responses: &[status(204, "The session is revoked")],
        refusals: &[IDENTITY, &[Code::InvalidName, Code::SessionNotFound]],
    }

    /// Change the caller's password
    ///
    /// Revokes all other sessions of the user. The current session must be refreshed.
    POST "/api/v1/auth/password"
    change_password(InCluster) takes PasswordBody -> NoBody {
        responses: &[status(204, "The password is changed")],
        refusals: &[IDENTITY, BODY, &[Code::SignInFailed, Code::TooManyAttempts]],
    }

    /// Set a password with a reset token
    ///
    /// An administrator issues the token; it works once. Revokes all sessions of the user.
    POST "/api/v1/auth/password/reset"
    reset_password(InCluster) takes PasswordResetBody -> NoBody {
        is_anonymous: true,
        handling: Handling::Token,
        responses: &[status(204, "The password is set")],
        refusals: &[ANONYMOUS, BODY, &[Code::SignInFailed, Code::SessionOver, Code::Unauthenticated]],
    }

    /// Start the enrolment of a second factor
    ///
    /// Only this response contains the secret.
    POST "/api/v1/auth/second-factor/enrolment"
    enrol_second_factor(InCluster) takes EnrolmentRequestBody -> EnrolmentBody {
        responses: &[status(201, "The secret for the device")],
        refusals: &[IDENTITY, BODY, &[Code::TooManyAttempts, Code::Taken]],
    }

    /// Confirm a second factor
    ///
    /// Proves that the device has the secret. From then on, sign-ins need the second factor. Revokes all other
    /// sessions of the user.
    POST "/api/v1/auth/second-factor/confirmation"
    confirm_second_factor(InCluster) takes SecondFactorCodeBody -> RecoveryCodesBody {
        responses: &[status(200, "The recovery codes")],
        refusals: &[
            IDENTITY, BODY,
            &[
                Code::SecondFactorFailed, Code::SecondFactorNotFound, Code::SignInFailed,
                Code::TooManyAttempts, Code::Taken,
            ],
        ],
    }

    /// Remove the caller's second factor
    POST "/api/v1/auth/second-factor/removal"
    remove_second_factor(InCluster) takes PasswordProofBody -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[
            IDENTITY, BODY,
            &[
                Code::SecondFactorFailed, Code::SecondFactorNotFound, Code::SignInFailed,
                Code::TooManyAttempts, Code::Taken,
            ],
        ],
    }

    /// Replace the recovery codes
    ///
    /// The previous codes become invalid.
    POST "/api/v1/auth/second-factor/recovery-codes"
    replace_recovery_codes(InCluster) takes PasswordProofBody -> RecoveryCodesBody {
        responses: &[status(200, "The recovery codes")],
        refusals: &[
            IDENTITY, BODY,
            &[
                Code::SecondFactorFailed, Code::SecondFactorNotFound, Code::SignInFailed,
                Code::TooManyAttempts, Code::Taken,
            ],
        ],
    }

    /// List the caller's security keys
    GET "/api/v1/auth/security-keys"
    list_security_keys(InCluster) -> SecondFactorsBody {
        responses: &[status(200, "The forms of the second factor")],
        refusals: &[IDENTITY],
    }

    /// Start the registration of a security key
    ///
    /// The same session must finish it within ten minutes. Needs `http.public_url` with a host name.
    POST "/api/v1/auth/security-keys/options"
    begin_security_key(InCluster) takes EnrolmentRequestBody -> KeyOptionsBody {
        responses: &[status(200, "The options for the browser")],
        refusals: &[IDENTITY, BODY, &[Code::SignInFailed, Code::TooManyAttempts]],
    }

    /// Add a security key
    ///
    /// From then on, sign-ins need the second factor. The first second factor revokes all other sessions of the user.
    POST "/api/v1/auth/security-keys"
    add_security_key(InCluster) takes NewSecurityKeyBody -> AddedSecurityKeyBody {
        responses: &[status(201, "The security key")],
        refusals: &[IDENTITY, BODY, &[Code::InvalidName, Code::Taken]],
    }

    /// Remove a security key
    ///
    /// The only form of a second factor is not removed; remove the second factor instead.
    POST "/api/v1/auth/security-keys/{security_key}/removal"
    remove_security_key(InCluster, security_key: &str) takes EnrolmentRequestBody -> NoBody {
        responses: &[status(204, "Deleted")],
        refusals: &[
            IDENTITY, BODY,
            &[Code::InvalidName, Code::SecondFactorNotFound, Code::SignInFailed, Code::TooManyAttempts],
        ],
    }

    /// Get the challenge for a security key
    ///
    /// Between the two steps of a sign-in. Each challenge allows one response, and replaces the user's previous one.
    POST "/api/v1/auth/second-factor/key-options"
    challenge_security_key(InCluster) takes KeyChallengeRequestBody -> KeyChallengeBody {
        is_anonymous: true,
        handling: Handling::SignIn,
        responses: &[status(200, "The ways to complete the sign-in")],
        refusals: &[ANONYMOUS, BODY, &[Code::SecondFactorFailed, Code::UserLocked]],
    }

    /// Complete a sign-in with a security key
    POST "/api/v1/auth/second-factor/key"
    verify_security_key(InCluster) takes KeyResponseBody -> SignInBody {
        is_anonymous: true,
        handling: Handling::Token,
        parameters: &[MODE_QUERY],
        responses: &[status(200, "The session")],
        refusals: &[ANONYMOUS, BODY, &[Code::SecondFactorFailed, Code::UserLocked]],
    }
}
