//! After a restore, reports mismatches between the backup and the identity database, which is backed up separately.

use crate::terminal;
use adapter_sql::{Database, DatabaseSettings};
use anyhow::Context as _;
use application::identity::{IdentityMismatch, compare_with_backup};
use domain::State;

/// Maximum number of projects that the message names.
const PROJECTS_SHOWN: usize = 20;

/// Compares the identity database with the state of a restored backup, and prints the result. The restore does not
/// depend on the database, so an error in the comparison is only printed.
pub(crate) fn report(database: &DatabaseSettings, state: &State) {
    terminal::print(match compare(database, state) {
        Ok(found) => describe(&found),
        Err(error) => format!("The identity database was not compared with the backup: {error:#}"),
    });
}

fn compare(database: &DatabaseSettings, state: &State) -> anyhow::Result<IdentityMismatch> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.context("cannot start a thread")?.block_on(async {
        let database = Database::open_for_reading(database).await?;
        Ok(compare_with_backup(state, &database, &database, &database, &database).await?)
    })
}

fn describe(found: &IdentityMismatch) -> String {
    let mut lines = Vec::new();
    if found.is_older {
        lines.push(
            "It is older than the backup, or belongs to another cluster: it lacks changes that the \
             backup refers to. The new cluster locks the users whose rights changed after this copy of the \
             database was made: see 'guardian user locked'."
                .to_owned(),
        );
    }
    if found.missing_users > 0 {
        lines.push(format!("It lacks {} users whose rights changed before the backup.", found.missing_users));
    }
    if !found.missing_projects.is_empty() {
        let names = found.missing_projects.iter().take(PROJECTS_SHOWN).map(|(project, owner)| match owner {
            Some(owner) => format!("{project} (of organisation {owner})"),
            None => project.to_string(),
        });
        let names = names.collect::<Vec<_>>().join(", ");
        let count = found.missing_projects.len();
        lines.push(format!(
            "It has roles or owners of {count} projects that the backup lacks: {names}. The new cluster \
             removes these roles and owners."
        ));
    }
    if lines.is_empty() {
        return "The users and roles in the identity database fit the backup.".to_owned();
    }
    format!("The identity database does not match the backup:\n- {}", lines.join("\n- "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{OrganisationName, ProjectName};

    #[test]
    fn every_mismatch_is_described() {
        let mut found = IdentityMismatch::default();
        assert_eq!(describe(&found), "The users and roles in the identity database fit the backup.");
        let project = |name: &str| ProjectName::parse(name).expect("a name");
        let acme = OrganisationName::parse("acme").expect("a name");
        found.missing_projects = vec![(project("c"), Some(acme)), (project("d"), None)];
        let text = describe(&found);
        assert!(text.contains("2 projects") && text.contains("c (of organisation acme), d."), "{text}");
        found = IdentityMismatch { is_older: true, missing_users: 3, missing_projects: Vec::new() };
        let text = describe(&found);
        assert!(text.contains("older than the backup") && text.contains("lacks 3 users"), "{text}");
    }
}
