-- All tables and columns of format version 6. This file is extended until the format is released.

-- The cluster that last used this database, and when it did; NULL until a cluster has a leader.
ALTER TABLE audit_chain ADD COLUMN used_by TEXT;
ALTER TABLE audit_chain ADD COLUMN used_at BIGINT;
