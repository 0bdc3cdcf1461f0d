-- All tables and columns of format version 3. Release 0.1.0 accepts a database that is only one migration newer, so
-- this file is extended until the format is released.

-- An index for each filter of the audit. An operator may have built them before the upgrade.
CREATE INDEX IF NOT EXISTS audit_action ON audit (action, number);
CREATE INDEX IF NOT EXISTS audit_outcome ON audit (outcome, number);
CREATE INDEX IF NOT EXISTS audit_resource ON audit (resource, number);

-- One row. The cluster records `version` after each change of rights, so a lower value reveals an older database.
CREATE TABLE rights_version (
    id          BIGINT PRIMARY KEY CHECK (id = 1),
    version     BIGINT NOT NULL,
    -- When the database was last found to be older than the cluster.
    older_at    BIGINT,
    -- The last audit record that was reported as missing.
    lost_record BIGINT NOT NULL
);

INSERT INTO rights_version (id, version, lost_record) VALUES (1, 0, 0);

-- Users with changes that this database lacks, until an administrator confirms them.
CREATE TABLE user_locks (
    user_id TEXT COLLATE "C" NOT NULL PRIMARY KEY REFERENCES users (id) ON DELETE CASCADE
);

-- Security keys and passkeys. A user who has only these has an empty `sealed` in second_factors.
CREATE TABLE security_keys (
    id           BYTEA NOT NULL PRIMARY KEY,
    user_id      TEXT COLLATE "C" NOT NULL REFERENCES second_factors (user_id) ON DELETE CASCADE,
    name         TEXT NOT NULL,
    credential   TEXT NOT NULL,
    created_at   BIGINT NOT NULL,
    last_used_at BIGINT
);
CREATE INDEX security_keys_user ON security_keys (user_id);

-- The first halves of exchanges that work once, such as the challenge for a security key.
CREATE TABLE pending_steps (
    user_id TEXT COLLATE "C" NOT NULL REFERENCES users (id) ON DELETE CASCADE,
    kind    TEXT COLLATE "C" NOT NULL,
    content TEXT NOT NULL,
    PRIMARY KEY (user_id, kind)
);

-- The log of deliveries to webhooks. `webhook` is the revision that created the webhook.
CREATE TABLE webhook_attempts (
    id          BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    webhook     BIGINT NOT NULL,
    event_id    TEXT NOT NULL,
    event_type  TEXT NOT NULL,
    cause       TEXT NOT NULL,
    created_at  BIGINT NOT NULL,
    duration_ms BIGINT NOT NULL,
    -- The status of the response, or why there was none.
    status      BIGINT,
    error       TEXT,
    CHECK ((status IS NULL) <> (error IS NULL))
);
CREATE INDEX webhook_attempts_webhook ON webhook_attempts (webhook, id);
CREATE INDEX webhook_attempts_created ON webhook_attempts (created_at);
