-- oldest_revision_v1: the lowest sql/revision of the hosts that may use this schema.
--
-- sql/migrations/README.md says when to raise it. The build reads the number from the last line,
-- and sessions read it from the catalog (app/pg/revision.h), so keep that line's form.
create or replace function queen.oldest_revision_v1()
returns integer
language sql immutable
return 537;
