-- fetch_record_v1: records that queues without a group are read by offset, so that queue_unread_v1
-- does not report them.
--
-- Returns:    true
-- Algorithm:  a queue's row is written at most once an hour. The fetch waits for no disk and no
--             standby, and succeeds without the record.
-- Tables:     queue_fetches (upsert), queues, log_groups (read)
-- Locks:      those rows, ascending by queue id
create or replace function queen.fetch_record_v1(p_queues text[])
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set lock_timeout = '100ms'
as $$
begin
    insert into queen.queue_fetches (queue_id, fetched_at)
    select q.id, now()
    from (select distinct unnest(p_queues)) as u (name)
    cross join lateral (select x.id from queen.queues x where x.name = u.name limit 1) as q
    cross join lateral queen.queue_is_subscribed_v1(q.id) as s
    where not s.subscribed
      and (
          select f.fetched_at between now() - interval '1 hour' and clock_timestamp()
          from queen.queue_fetches f
          where f.queue_id = q.id
      ) is not true
    order by q.id
    on conflict (queue_id)
    do update
    set fetched_at = excluded.fetched_at;
    if found then
        perform set_config('synchronous_commit', 'off', true);
    end if;
    return true;
exception when lock_not_available
    or disk_full
    or read_only_sql_transaction
    or insufficient_privilege
then
    return true; -- the next fetch tries again
end
$$;
