-- push_timers_settle_v1: deletes the new timers of repeats, and judges the pushes whose keys were
-- taken.
--
-- Parameters: p_originals  for each push, the id of a message that it is known to repeat, or NULL
--             p_inserted   the message ids of the new timers
-- Returns:    results  as of log_timers_push_v1, but NULL if the timer of another message has the
--                 key
--             stored   those of p_inserted that stay
-- Algorithm:  a condition on push_digest would admit the index log_timers_by_id, and read all
--             timers of the queue.
-- Tables:     log_timers (read, delete)
-- Locks:      the caller holds the timers
create or replace function queen.push_timers_settle_v1(
    p_pushes queen.timer_push[],
    p_originals uuid[],
    p_inserted uuid[],
    out results uuid[],
    out stored uuid[]
)
language plpgsql
as $$
begin
    with judged as materialized (
        select p.message_id, u.original, t.tid,
               p.message_id in (select unnest(p_inserted)) as is_inserted,
               case
                   when t.push_digest
                           = queen.push_digest_v1(p.partition, convert_from(p.txn, 'UTF8'))
                       then t.message_id
               end as waiting
        from (select unnest(p_pushes) as push, unnest(p_originals) as original) as u
        cross join lateral (select (u.push).*) as p
        left join lateral (
            select x.ctid as tid, x.push_digest, x.message_id
            from queen.log_timers x
            where x.queue = p.queue collate "C" and x.timer_key = p.key collate "C"
            limit 1
        ) as t on true
    ), deleted as (
        delete from queen.log_timers t
        where t.ctid = any (array(
                      select j.tid from judged j where j.is_inserted and j.original is not null
                  ))
    )
    select array(
               select coalesce(
                   j.original, case when j.is_inserted then j.message_id else j.waiting end)
               from judged j
           ),
           array(
               select j.message_id
               from judged j
               where j.is_inserted and j.original is null
           )
    into results, stored;
end
$$;
