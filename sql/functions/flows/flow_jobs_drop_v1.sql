-- flow_jobs_drop_v1: marks jobs as failed whose timers the caller has deleted without firing them.
--
-- Parameters: p_message_ids  NULL = none
-- Algorithm:  an undelayed job leaves a receipt, so that its id stays a duplicate for as long as a
--             plain job's would.
-- Tables:     flow_jobs (update), push_receipts (insert, update), queues (read)
-- Locks:      the caller holds the timers
create or replace function queen.flow_jobs_drop_v1(p_message_ids uuid[])
returns void
language plpgsql strict
as $$
begin
    with dropped as (
        update queen.flow_jobs f
        set state = 'failed', watch = 'failed', ended_at = now()
        where f.message_id = any (p_message_ids)
        returning f.queue, f.message_id,
                  coalesce(f.deliver_at, f.due_at) as due_at,
                  f.undelayed,
                  queen.push_digest_v1('Default', coalesce(f.job_id, f.timer_key)) as digest
    )
    insert into queen.push_receipts (
        queue_id, digest, message_id, delivered_at, kept_until, partition_hash)
    select q.id, d.digest, d.message_id, d.due_at, w.ends_at, queen.partition_hash_v1('Default')
    from (
        select distinct on (x.queue, x.digest) x.*
        from dropped x
        where x.undelayed
        order by x.queue, x.digest, x.due_at desc
    ) as d
    cross join lateral (
        select *
        from queen.queues x
        where x.name = d.queue collate "default"
        limit 1
    ) as q
    cross join lateral (
        select d.due_at + make_interval(secs => q.dedup_window_seconds) as ends_at
    ) as w
    where w.ends_at > now()
    on conflict (queue_id, digest)
    do update
    set message_id = excluded.message_id,
        delivered_at = excluded.delivered_at,
        kept_until = excluded.kept_until,
        undelayed_hash = null,
        hash = null,
        postponed = null,
        partition_hash = excluded.partition_hash;
end
$$;
