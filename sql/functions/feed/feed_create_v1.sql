-- feed_create_v1: begins a tenant's feed, with a walk through all its partitions.
--
-- Algorithm:  the walk does not see the writers that are open now, so the search for new writes
--             starts at the beginning of the oldest. That of another role may be hidden.
-- Tables:     feeds, feed_states (insert), pg_stat_activity (read)
-- Locks:      none; the caller holds the feed's turn
create or replace function queen.feed_create_v1(p_tenant uuid)
returns void
language plpgsql
as $$
declare
    c_first_id constant uuid := '00000000-0000-0000-0000-000000000000';
    c_mark constant timestamptz := queen.feed_mark_v1();
    c_pids constant int[] := array(select writer.pid from queen.feed_writers_v1() as writer);
begin
    insert into queen.feeds (tenant) values (p_tenant);
    insert into queen.feed_states (tenant, written_from, walk_queue_id, walk_partition_id)
    select p_tenant,
           least(
               c_mark,
               min(case when activity.state is null or activity.state = 'disabled' then '-infinity'
                        else activity.xact_start end)),
           c_first_id, c_first_id
    from pg_stat_activity activity
    where activity.pid = any (c_pids);
end
$$;
