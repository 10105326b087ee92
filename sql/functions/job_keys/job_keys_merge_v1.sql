-- job_keys_merge_v1: claims the keys of timers that this transaction has set, and deletes those
-- that another job stands for.
--
-- Parameters: aligned, in push order. A message without such a timer was a duplicate by its id, and
--             claims nothing.
-- Tables:     log_timers (read, delete), queues (read), those of job_key_claim_v1
-- Locks:      rows of job_keys in push order. The caller holds the timers, and the job partitions,
--             which keeps other keepers out.
create or replace function queen.job_keys_merge_v1(
    p_queues text[], p_keys text[], p_hashes bytea[], p_message_ids uuid[]
)
returns void
language plpgsql strict
as $$
declare
    v record;
begin
    for v in
        select u.*, t.timer_key, t.txn, t.deliver_at
        from unnest(p_queues, p_keys, p_hashes, p_message_ids)
            with ordinality as u (queue, key, hash, id, ord)
        cross join lateral queen.log_timers_pushed_v1(u.queue, u.hash) as t
        where t.message_id = u.id and t.created_at = now() and queen.queue_spread_v1(u.queue) < 0
        order by u.ord
    loop
        if (queen.job_key_claim_v1(
                v.queue, convert_to(v.key, 'UTF8'), v.hash, v.txn, v.id, v.deliver_at,
                false)).message_id <> v.id
        then
            delete from queen.log_timers t
            where t.queue = v.queue collate "C" and t.timer_key = v.timer_key;
        end if;
    end loop;
end
$$;
