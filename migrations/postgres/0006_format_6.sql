-- All tables and columns of format version 6.

-- The cluster that the audit log follows, and when it last used this database; NULL until a cluster has a leader.
ALTER TABLE audit_chain ADD COLUMN used_by TEXT;
ALTER TABLE audit_chain ADD COLUMN used_at BIGINT;

-- The same for a cluster whose audit has stopped.
ALTER TABLE audit_chain ADD COLUMN stopped_used_by TEXT;
ALTER TABLE audit_chain ADD COLUMN stopped_used_at BIGINT;

-- The last day on which a key was used or followed, or a prefix was read in bulk. Days count from 1970-01-01 in UTC.
CREATE TABLE config_uses (
    project     TEXT COLLATE "C" NOT NULL,
    kind        TEXT COLLATE "C" NOT NULL,
    name        TEXT COLLATE "C" NOT NULL,
    environment TEXT COLLATE "C" NOT NULL,
    day         BIGINT NOT NULL,
    PRIMARY KEY (project, kind, name, environment)
);

CREATE INDEX config_uses_by_day ON config_uses (day);

-- The days on which uses have been recorded without a long gap. It has at most one row.
CREATE TABLE config_use_record (
    id        BIGINT NOT NULL PRIMARY KEY,
    first_day BIGINT NOT NULL,
    last_day  BIGINT NOT NULL
);
