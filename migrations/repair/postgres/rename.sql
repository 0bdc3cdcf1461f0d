-- Changes the schema of original.sql into that of postgres/0001_identity.sql. Only names differ.

ALTER TABLE invitations RENAME COLUMN place_kind TO scope_kind;
ALTER TABLE invitations RENAME COLUMN place TO scope;
ALTER TABLE bindings RENAME COLUMN place_kind TO scope_kind;
ALTER TABLE bindings RENAME COLUMN place TO scope;
ALTER TABLE bindings RENAME COLUMN given_by TO granted_by;
ALTER TABLE bindings RENAME COLUMN given_at TO granted_at;
ALTER TABLE sessions RENAME COLUMN used_at TO last_used_at;
ALTER TABLE group_people RENAME TO group_members;

ALTER INDEX bindings_place RENAME TO bindings_scope;
ALTER INDEX group_people_user RENAME TO group_members_user;
ALTER TABLE invitations RENAME CONSTRAINT invitations_place TO invitations_scope;
ALTER TABLE bindings RENAME CONSTRAINT bindings_place_kind_check TO bindings_scope_kind_check;
ALTER TABLE group_members RENAME CONSTRAINT group_people_pkey TO group_members_pkey;
ALTER TABLE group_members RENAME CONSTRAINT group_people_group_name_fkey TO group_members_group_name_fkey;
ALTER TABLE group_members RENAME CONSTRAINT group_people_user_id_fkey TO group_members_user_id_fkey;
