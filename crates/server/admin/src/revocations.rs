//! The part of `guardian restore` and `guardian recover` that asks the identity database for lost revocations, and
//! tells the operator what is repeated and what is not known.

use crate::terminal;
use adapter_pki::certificate::format_time;
use adapter_sql::{Database, DatabaseSettings, OpenError};
use anyhow::bail;
use application::identity::{
    LostChangeReport, LostChangeWarning, RevocationStep, find_lost_changes, is_replaced_secret,
};
use clap::Args;
use domain::{Digest, KeyRef, LostRevocations, Message, Revision, Revocation, State};

/// The option that `guardian restore` and `guardian recover` share.
#[derive(Args, Debug)]
pub struct RevocationArgs {
    /// Does not repeat the later revocations, rotations and suspensions that the identity database knows, so all these
    /// credentials are valid again. Use this option only if that database is lost or cannot be read, or to undo an
    /// intruder's revocations.
    #[arg(long)]
    pub skip_revocations: bool,
}

/// What to ask the audit log.
pub(crate) struct RevocationSearch<'a> {
    pub(crate) args: &'a RevocationArgs,
    pub(crate) database: Option<&'a DatabaseSettings>,
    pub(crate) state: &'a State,
    /// Changes after this revision may be lost.
    pub(crate) after: Revision,
    /// The digest of the administrator key that a restore would add.
    pub(crate) admin_key: Option<Digest>,
}

/// The answer of the audit log, or why there is none.
pub(crate) enum RevocationFindings {
    Read {
        changes: LostChangeReport,
        is_admin_key_replaced: bool,
    },
    Skipped,
    /// The data shows no use of an identity database, and there is none or only an empty one.
    NoDatabase,
    Failed(anyhow::Error),
}

impl RevocationSearch<'_> {
    /// Does not fail, so that a command can show the data before [`RevocationFindings::require_answer`] refuses.
    pub(crate) async fn run(&self) -> RevocationFindings {
        if self.args.skip_revocations {
            return RevocationFindings::Skipped;
        }
        Box::pin(self.read()).await.unwrap_or_else(RevocationFindings::Failed)
    }

    async fn read(&self) -> anyhow::Result<RevocationFindings> {
        let Some(database) = self.database else { return self.without_log("the settings name none") };
        let database = match Database::open_for_reading(database).await {
            Err(OpenError::Older { found: 0, .. }) => {
                return self.without_log("the one in the settings is empty");
            }
            opened => opened?,
        };
        let changes = find_lost_changes(self.state, self.after, &database).await?;
        // A node that starts beside the restore gives an empty database its tables.
        if changes.newest_record_at.is_none() && changes.known_through == Revision(0) {
            return self.without_log("the audit log of the one in the settings is empty");
        }
        let is_admin_key_replaced = match &self.admin_key {
            Some(hash) => is_replaced_secret(self.state, hash, &database).await?,
            None => false,
        };
        Ok(RevocationFindings::Read { changes, is_admin_key_replaced })
    }

    /// Only a cluster that never had a database has no revocations in one.
    fn without_log(&self, cause: &str) -> anyhow::Result<RevocationFindings> {
        let header = self.state.header();
        if header.audit_anchor.is_some() || header.rights_version.is_some() {
            bail!("the cluster had an identity database, but {cause}");
        }
        Ok(RevocationFindings::NoDatabase)
    }
}

impl RevocationFindings {
    /// Fails if the audit log may have revocations, and could not be asked.
    pub(crate) fn require_answer(&self) -> anyhow::Result<()> {
        if let Self::Failed(error) = self {
            bail!(
                "the identity database could not be read, so credentials that were revoked later would be valid \
                 again: {error:#}\nNothing was changed. Repeat the command with the database, or add \
                 --skip-revocations and repeat the revocations yourself"
            );
        }
        Ok(())
    }

    pub(crate) fn is_admin_key_replaced(&self) -> bool {
        matches!(self, Self::Read { is_admin_key_replaced: true, .. })
    }

    /// Whether the audit log is already at this revision. It copies only later ones.
    pub(crate) fn has_log_reached(&self, revision: Revision) -> bool {
        matches!(self, Self::Read { changes, .. } if changes.known_through >= revision)
    }

    pub(crate) fn revocations(&self) -> anyhow::Result<LostRevocations> {
        let steps = match self {
            Self::Read { changes, .. } => changes.steps.iter().map(|step| step.revocation.clone()).collect(),
            Self::Skipped | Self::NoDatabase | Self::Failed(_) => Vec::new(),
        };
        Ok(LostRevocations { steps, message: Some(Message::parse(&self.summary())?) })
    }

    fn summary(&self) -> String {
        let cause = match self {
            Self::Read { changes, .. } => {
                return format!(
                    "Revocations to repeat from the audit log, which ends at revision {}: {}",
                    changes.known_through,
                    changes.steps.len()
                );
            }
            Self::Skipped => "--skip-revocations was given",
            Self::NoDatabase => "there is no identity database with an audit log",
            Self::Failed(_) => "the identity database could not be read",
        };
        format!("No revocations are repeated, because {cause}")
    }

    /// Prints the steps and the warnings.
    pub(crate) fn print(&self, state: &State) {
        let Self::Read { changes, .. } = self else {
            terminal::print_error(format_args!(
                "warning: {}. Credentials that the lost changes revoked or replaced are valid again",
                self.summary()
            ));
            if let Self::Failed(error) = self {
                terminal::print_error(format_args!("warning: {error:#}"));
            }
            return;
        };

        terminal::print(self.summary());
        for step in &changes.steps {
            terminal::print(format_args!("- {}", describe_step(step, state)));
        }
        terminal::print(describe_end(changes));
        for warning in &changes.warnings {
            terminal::print_error(format_args!("warning: {}", describe_warning(warning)));
        }
    }
}

fn describe_end(changes: &LostChangeReport) -> String {
    let end = match changes.newest_record_at {
        Some(at) => format!("The log's newest record is from {}.", format_time(at)),
        None => "The log is empty.".to_owned(),
    };
    format!(
        "{end} Repeat yourself the revocations that had not reached it, and all lost changes to secret values and \
         policies."
    )
}

fn describe_step(step: &RevocationStep, state: &State) -> String {
    let what = match &step.revocation {
        Revocation::ApiKey(key) => describe_key(key, state),
        Revocation::Instance { project, name } => format!("deregister instance {name} of project {project}"),
        Revocation::JoinToken { project, id } => format!("delete join token {id} of project {project}"),
        Revocation::TrustRule { project, name } => format!("delete trust rule {name:?} of project {project}"),
        Revocation::Webhook(id) => format!("delete webhook {} of project {}", id.number, id.project),
        Revocation::UserLock(user) => format!("lock user {user}"),
        Revocation::Suspension { project, .. } => format!("suspend project {project}"),
    };
    format!("{what} ({} by {} at {})", step.action.as_str(), step.actor.escape_debug(), format_time(step.at))
}

fn describe_key(key: &KeyRef, state: &State) -> String {
    let name = state.api_key(key).map_or("", |found| found.name.as_str());
    let owner = key
        .project
        .as_ref()
        .map_or_else(|| "the platform".to_owned(), |project| format!("project {project}"));
    let revoke = format!("revoke API key {} {name:?} of {owner}", key.id);
    match state.enrolled_by(key).count() {
        0 => revoke,
        instances => format!("{revoke}, and deregister the instances of this join token: {instances}"),
    }
}

fn describe_warning(warning: &LostChangeWarning) -> String {
    match warning {
        LostChangeWarning::RootKey { name } => format!(
            "the root key {name} was replaced, but this data still uses it. Give every member this key and the \
             newest one, and run 'guardian cluster secret-key rotate' again before anyone writes a secret value"
        ),
        LostChangeWarning::NarrowedKey(key) => format!(
            "a deleted environment returns, and API key {key} has access to it again. Revoke the key if it should not"
        ),
        LostChangeWarning::Webhook(id) => format!(
            "webhook {} of project {} was changed or disabled, and gets its earlier settings back. It is disabled: \
             check its URL before you enable it",
            id.number, id.project
        ),
        LostChangeWarning::Unreadable { action, resource } => {
            format!("the audit record {action:?} of {resource:?} cannot be read, and is not repeated")
        }
        LostChangeWarning::Pruned { until } => format!(
            "the audit log was pruned up to {}, so earlier revocations are not known",
            until.map_or_else(|| "its end".to_owned(), format_time)
        ),
        LostChangeWarning::OtherCluster { cluster, since } => format!(
            "since {}, the audit log has followed the restored cluster {}. If the cluster of this data kept running \
             after that, its later revocations are not known",
            format_time(*since),
            cluster.escape_debug()
        ),
        LostChangeWarning::Gap { revisions } => format!(
            "the audit log lacks the revisions {}, so their revocations are not known",
            revisions.escape_debug()
        ),
    }
}
