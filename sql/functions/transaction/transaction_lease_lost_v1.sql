-- transaction_lease_lost_v1: whether a transaction has lost any of its leases, wholly or on one
-- partition.
--
-- Parameters: p_leases          the lease ids that it names
--             p_pids, p_groups  aligned: the cursors that it changes, and others that hold its
--                 leases; all locked
--             p_positions       how many of the first are those of positions
-- Algorithm:  every lease must be live on one of the cursors, or hold a job. A lease can also span
--             partitions and end on only some, which do not remember it. So a cursor counts as lost
--             if the same pop could have leased it, and it was leased, moved or paused since that
--             pop. An ack may name what an autoAck pop has settled since the cursor's last release.
--             last_change gives the order, which no step of the clock affects. It is NULL for
--             changes from before the column existed, and then their times decide.
-- Tables:     log_consumers, log_partitions, queues (read)
-- Locks:      those of job_lease_holds_v1
create or replace function queen.transaction_lease_lost_v1(
    p_leases text[], p_pids uuid[], p_groups text[], p_positions int
)
returns boolean
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    return (
        with cursors as materialized (
            select c.*,
                   coalesce(c.worker_id in (select unnest(p_leases)), false) as named,
                   u.ord > p_positions
                   and c.batch_end is null
                   and c.committed > coalesce(c.released_upto, -1)
                   and (c.released_worker in (select unnest(p_leases))) is not true as auto_acked
            from unnest(p_pids, p_groups) with ordinality as u (pid, consumer_group, ord)
            cross join lateral (
                select x.*,
                       row(x.*)::queen.log_consumers as cursor,
                       queen.lease_is_live_v1(row(x.*), c_now) as live,
                       q.id as queue_id,
                       nullif(q.namespace, '') as namespace,
                       nullif(q.task, '') as task
                from queen.log_cursor_v1(u.pid, u.consumer_group) as x,
                     queen.log_queue_of_v1(u.pid) as q
                limit 1
            ) as c
        ), pops as materialized (
            select c.consumer_group, c.queue_id, c.namespace, c.task,
                   min(coalesce(c.last_change, 0)) as change,
                   min(c.lease_acquired_at) as leased_at
            from cursors c
            where c.named
            group by c.consumer_group, c.queue_id, c.namespace, c.task
        )
        select exists (
            select
            from (select unnest(p_leases) except select c.worker_id from cursors c) as l (id)
            where not queen.job_lease_holds_v1(l.id)
        )
        or exists (select from cursors c where c.named and not c.live)
        or exists (
            select
            from cursors c
            join pops o using (consumer_group)
            where not c.named
              and not c.auto_acked
              and ((coalesce(c.last_change, 0), greatest(c.released_at, c.lease_acquired_at))
                       >= (o.change, o.leased_at)
                   or (
                       select h.paused_until is not null
                       from queen.claim_hold_v1(c.cursor, o.leased_at) as h
                   ))
              and (c.queue_id = o.queue_id or c.namespace = o.namespace or c.task = o.task)
        )
    );
end
$$;
