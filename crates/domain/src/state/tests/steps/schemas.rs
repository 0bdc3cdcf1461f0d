//! The random commands that change schemas.

use super::CommandRecipe;
use crate::state::State;
use crate::state::tests::{content, schema};
use crate::{Command, Revision, SchemaCreation, SchemaMode, SchemaUpdate, SchemaUse, SchemaVersion};

impl CommandRecipe {
    pub(super) fn schema_command(&self, state: &State) -> Command {
        let id = schema(self.project().as_str(), ["s0", "s1", "s2"][usize::from(self.name)]);
        let body = content(&format!("{{\"title\":{}}}", self.detail));
        let dialect = crate::Dialect::Draft7;
        let number = SchemaVersion(u64::from(self.detail));
        let latest = state.schema(&id).map(|schema| schema.latest);
        let expected = if self.aimed { latest.filter(|_| self.detail > 3) } else { Some(number) };

        match self.what {
            9..=11 => {
                let mode = self.schema_mode().unwrap_or_default();
                Command::CreateSchema(SchemaCreation {
                    uses: self.uses(state),
                    id,
                    schema: body,
                    dialect,
                    mode,
                })
            }
            12 | 13 => {
                let late = Revision(u64::from(self.detail));
                let checked = if self.secret > 2 { state.revision() } else { late };
                let mode = self.schema_mode();
                let uses = self.uses(state);
                Command::UpdateSchema(SchemaUpdate {
                    id,
                    schema: body,
                    dialect,
                    mode,
                    expected,
                    checked,
                    uses,
                })
            }
            34 => Command::HoldSchema { id, hold: self.detail < 2 },
            _ => Command::DeleteSchema { id, expected },
        }
    }

    /// Occasionally returns a reference to the next schema or to the schema itself.
    fn uses(&self, state: &State) -> Vec<SchemaUse> {
        if self.secret != 5 || self.binding < 3 {
            return Vec::new();
        }
        let next = (usize::from(self.name) + usize::from(self.binding) - 2) % 3;
        let id = schema(self.project().as_str(), ["s0", "s1", "s2"][next]);
        let latest = state.schema(&id).map(|schema| schema.latest);
        let version = latest.filter(|_| self.aimed).unwrap_or(SchemaVersion(u64::from(self.detail)));
        vec![SchemaUse { name: id.name, version, newest: self.detail.is_multiple_of(2) }]
    }

    fn schema_mode(&self) -> Option<SchemaMode> {
        match self.binding {
            0 | 1 => None,
            2 => Some(SchemaMode::Ratchet),
            _ => Some(SchemaMode::Strict),
        }
    }
}
