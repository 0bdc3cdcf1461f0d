-- All tables and columns of format version 4. This file is extended until the format is released.

-- The values whose salted digests are in the audit. The owner is the id of a user, or an invited e-mail address.
CREATE TABLE personal_values (
    digest  BYTEA NOT NULL PRIMARY KEY,
    owner   TEXT COLLATE "C" NOT NULL,
    salt    BYTEA NOT NULL,
    value   TEXT NOT NULL,
    used_at BIGINT NOT NULL
);
CREATE INDEX personal_values_owner ON personal_values (owner);
CREATE INDEX personal_values_used ON personal_values (used_at);

ALTER TABLE users ADD COLUMN erased BOOLEAN NOT NULL DEFAULT FALSE;

-- The cursor of the security webhook; NULL until it first runs.
ALTER TABLE audit_chain ADD COLUMN webhook_cursor TEXT;
