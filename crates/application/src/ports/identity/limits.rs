//! The unique fields and the limits of identity data that errors name.

use std::fmt;

/// A field whose value must be unique.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum UniqueField {
    /// The e-mail address of a user.
    Email,
    /// The identity of a user at a provider.
    ExternalIdentity,
    /// The confirmed second factor of a user.
    SecondFactor,
    /// The first user, whom the bootstrap creates.
    FirstUser,
    /// The state of a sign-in through a provider.
    State,
    /// A refresh token.
    Token,
    /// The id of a session.
    Session,
}

impl UniqueField {
    /// The stable name of the field in error responses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Email => "email",
            Self::ExternalIdentity => "identity",
            Self::SecondFactor => "second_factor",
            Self::FirstUser => "bootstrap",
            Self::State => "state",
            Self::Token => "token",
            Self::Session => "session",
        }
    }
}

impl fmt::Display for UniqueField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Email => "e-mail address",
            Self::ExternalIdentity => "account of the identity provider",
            Self::SecondFactor => "second factor",
            Self::FirstUser => "first user",
            Self::State => "state of a sign-in",
            Self::Token => "refresh token",
            Self::Session => "session id",
        })
    }
}

/// A limit on identity data.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum IdentityLimit {
    Users,
    Groups,
    Organisations,
    CustomRoles,
    Invitations,
    /// Role grants in one scope or to one subject.
    RoleGrants,
}

impl IdentityLimit {
    /// The stable name of the limit in error responses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Users => "users",
            Self::Groups => "groups",
            Self::Organisations => "organisations",
            Self::CustomRoles => "custom_roles",
            Self::Invitations => "invitations",
            Self::RoleGrants => "role_grants",
        }
    }
}

impl fmt::Display for IdentityLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::CustomRoles => "custom roles",
            Self::RoleGrants => "role grants in one scope or to one subject",
            _ => self.as_str(),
        })
    }
}
