-- push_flow_originals_v1: finds earlier tries of pushes with a flow, and the waiting jobs that
-- undelayed ones repeat.
--
-- Parameters: p_originals  for each push, the id of a message that it is known to repeat, or NULL
-- Returns:    p_originals with those jobs added
-- Algorithm:  as for a plain push, nothing is a duplicate without a dedup window, a delayed job
--             counts while it waits, and an undelayed one within the window. An earlier try of the
--             same push always counts.
--             The range and its order select the index log_timers_by_id.
-- Tables:     queues, log_timers, flow_jobs, push_receipts (read)
-- Locks:      the caller holds the timers that have the ids as their keys
create or replace function queen.push_flow_originals_v1(
    p_pushes queen.timer_push[], p_originals uuid[], p_now timestamptz
)
returns uuid[]
language plpgsql stable
set enable_sort = off
as $$
begin
    return array(
        select coalesce(
            u.original,
            (
                select f.message_id
                from queen.flow_jobs f
                where f.message_id = p.message_id
            ),
            case
                when queen.push_may_share_id_v1(u.push)
                    then coalesce(
                        (
                            select p.message_id
                            from queen.push_receipt_v1(
                                p.queue,
                                queen.push_digest_v1(p.partition, p.message_id::text),
                                p_now)
                        ),
                        (
                            select t.message_id
                            from queen.log_timers t
                            where q.dedup_window is distinct from '0'
                              and t.queue = p.queue collate "C"
                              and t.hash between p.hash and p.hash
                              and t.push_digest is not null
                              and t.message_id <> p.message_id
                              and t.partition = p.partition
                              and (t.undelayed
                                   and t.deliver_at < p_now - q.dedup_window) is not true
                            order by t.hash
                            limit 1
                        ))
            end)
        from (select unnest(p_pushes) as push, unnest(p_originals) as original) as u
        cross join lateral (select (u.push).*) as p
        left join lateral (
            select make_interval(secs => x.dedup_window_seconds) as dedup_window
            from queen.queues x
            where x.name = p.queue collate "default"
            limit 1
        ) as q on true
    );
end
$$;
