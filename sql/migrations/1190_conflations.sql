-- The messages that conflating pops have passed over since the last roll-up of the queue metrics.
create table queen.log_conflations (
    queue_id uuid not null,
    messages bigint not null
) with (vacuum_truncate = off);

-- A publication of all tables would otherwise forbid deletes.
alter table queen.log_conflations replica identity full;
