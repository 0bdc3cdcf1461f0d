-- All tables and columns of format version 6. This file is extended until the format is released.

-- The cluster that the audit log follows, and when it last used this database; NULL until a cluster has a leader.
ALTER TABLE audit_chain ADD COLUMN used_by TEXT;
ALTER TABLE audit_chain ADD COLUMN used_at BIGINT;

-- The same for a cluster whose audit has stopped.
ALTER TABLE audit_chain ADD COLUMN stopped_used_by TEXT;
ALTER TABLE audit_chain ADD COLUMN stopped_used_at BIGINT;
