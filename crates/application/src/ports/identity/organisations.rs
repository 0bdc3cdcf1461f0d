//! Organisations, which own projects.

use super::{IdentityError, PutMode};
use async_trait::async_trait;
use domain::{
    ChangeAction, EnvironmentId, EnvironmentName, KeptField, KeptFields, KeyLabel, OrganisationName,
    ProjectName, Timestamp,
};

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Organisation {
    pub name: OrganisationName,
    /// The display name.
    pub label: KeyLabel,
    /// Whether every user with a role in the organisation must use a second factor.
    pub second_factor_required: bool,
    pub created_at: Timestamp,
}

impl Organisation {
    /// This value with the stored values of the kept fields.
    #[must_use]
    pub fn over(&self, stored: Option<&Self>, kept: &KeptFields) -> Self {
        let mut new = self.clone();
        if let Some(stored) = stored {
            kept.keep(KeptField::DisplayName, &mut new.label, &stored.label);
            kept.keep(
                KeptField::SecondFactorRequired,
                &mut new.second_factor_required,
                &stored.second_factor_required,
            );
        }
        new
    }
}

/// A deleted project or environment.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum DeletedResource {
    /// A project with all its contents.
    Project(ProjectName),
    Environment(EnvironmentId),
}

impl DeletedResource {
    /// The project or environment that an audit record creates or deletes. `None` for any other action, or if
    /// `resource` is not a valid name.
    pub fn parse(action: ChangeAction, resource: &str) -> Option<Self> {
        match action {
            ChangeAction::ProjectCreate | ChangeAction::ProjectDelete => {
                ProjectName::parse(resource).ok().map(Self::Project)
            }
            ChangeAction::EnvironmentCreate | ChangeAction::EnvironmentDelete => {
                let (project, name) = resource.split_once('/')?;
                let project = ProjectName::parse(project).ok()?;
                let name = EnvironmentName::parse(name).ok()?;
                Some(Self::Environment(EnvironmentId { project, name }))
            }
            _ => None,
        }
    }
}

/// The result of changing the owner of a project.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum OwnerChange {
    /// The owner was changed.
    Moved,
    /// Nothing was changed, because the current owner is not the expected owner. Contains the current owner.
    By(Option<OrganisationName>),
}

/// Stores organisations.
///
/// - A change of rights adds every affected user to the epoch outbox in the same transaction. This invalidates their
///   access tokens.
/// - The same applies to a change that forces users to set up a second factor: making an organisation require a second
///   factor, or moving a project to such an organisation.
#[async_trait]
pub trait OrganisationStore: Send + Sync {
    /// Creates or changes an organisation. Fails with `Full` beyond [`crate::identity::ORGANISATIONS_MAX`].
    /// Fails with `Exists` if `mode` allows no change. Returns what it has stored.
    async fn put(&self, organisation: &Organisation, mode: &PutMode) -> Result<Organisation, IdentityError>;

    /// Deletes an organisation and the roles in it; its projects have no owner afterwards. False if the organisation
    /// did not exist.
    async fn delete(&self, name: &OrganisationName) -> Result<bool, IdentityError>;

    /// The organisations after `after`, by name, at most `limit`.
    async fn list(
        &self,
        after: Option<&OrganisationName>,
        limit: u32,
    ) -> Result<Vec<Organisation>, IdentityError>;

    /// Changes the owner of a project from `from` to `to`; `None` means no owner. Fails with
    /// `Missing(Organisation)`.
    async fn own(
        &self,
        project: &ProjectName,
        from: Option<&OrganisationName>,
        to: Option<&OrganisationName>,
    ) -> Result<OwnerChange, IdentityError>;

    /// The projects of an organisation, sorted by name.
    async fn projects(&self, name: &OrganisationName) -> Result<Vec<ProjectName>, IdentityError>;

    /// The projects that have an owner, roles or invitations, sorted by name. Each project is returned with its owner.
    /// Some of these projects may no longer exist.
    async fn named_projects(&self) -> Result<Vec<(ProjectName, Option<OrganisationName>)>, IdentityError>;

    /// Removes all records of a deleted project or environment, so that they do not apply to a later resource of the
    /// same name.
    ///
    /// - For a project: removes its owner, and all roles and invitations in it.
    /// - For an environment: removes its name from the role bindings of its project. A binding that was limited to this
    ///   one environment is deleted.
    async fn forget(&self, gone: &DeletedResource) -> Result<(), IdentityError>;
}
