-- Changes the schema of original.sql into that of sqlite/0001_identity.sql. Only names differ. The constraint
-- invitations_place keeps its name, because SQLite cannot rename constraints.

ALTER TABLE invitations RENAME COLUMN place_kind TO scope_kind;
ALTER TABLE invitations RENAME COLUMN place TO scope;
ALTER TABLE bindings RENAME COLUMN place_kind TO scope_kind;
ALTER TABLE bindings RENAME COLUMN place TO scope;
ALTER TABLE bindings RENAME COLUMN given_by TO granted_by;
ALTER TABLE bindings RENAME COLUMN given_at TO granted_at;
ALTER TABLE sessions RENAME COLUMN used_at TO last_used_at;
ALTER TABLE group_people RENAME TO group_members;

DROP INDEX bindings_place;
CREATE INDEX bindings_scope ON bindings (scope_kind, scope);
DROP INDEX group_people_user;
CREATE INDEX group_members_user ON group_members (user_id);
