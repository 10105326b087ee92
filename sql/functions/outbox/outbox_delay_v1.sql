-- outbox_delay_v1: turns delayed messages of the outbox into timers, in one transaction.
--
-- Parameters: p_counts, p_hashes, p_blobs  a segment of one frame for each row
--             p_ids                        the rows; those that another keeper or an earlier try has moved are passed over
-- Returns:    in how many milliseconds the first of them is due; NULL = none was moved
-- Algorithm:  queen.push cannot see every timer that will have its key, and its caller has committed by now.
--             So a message whose key is taken gets another one.
-- Tables:     outbox (delete), those of log_timer_push_v1
-- Locks, in order: outbox FOR UPDATE ascending by id, log_timers ascending by (queue, timer_key)
create or replace function queen.outbox_delay_v1(p_counts int[], p_hashes bytea[], p_blobs bytea[], p_ids bigint[])
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v record;
    v_key text;
    v_first timestamptz;
begin
    perform from queen.outbox o where o.id = any (p_ids) order by o.id for update;
    for v in
        select o.id, o.queue, o.partition, o.transaction_id, o.message_id, o.deliver_at, o.undelayed, u.hash, u.blob
        from unnest(p_ids, p_hashes, p_blobs) as u (id, hash, blob)
        cross join lateral (select * from queen.outbox x where x.id = u.id limit 1) as o
        order by o.queue collate "C", o.transaction_id collate "C", o.id
    loop
        v_first := least(v_first, v.deliver_at);
        foreach v_key in array array[v.transaction_id, 'push:' || encode(queen.push_digest_v1(v.partition, v.transaction_id), 'hex'),
                                     v.message_id::text] loop
            exit when queen.log_timer_push_v1(v.queue, v_key, v.partition, greatest(v.deliver_at, now()),
                                              convert_to(v.transaction_id, 'UTF8'), v.message_id, v.hash, v.blob,
                                              p_undelayed => v.undelayed) is not null;
        end loop;
    end loop;
    delete from queen.outbox o where o.id = any (p_ids);
    return ceil(extract(epoch from v_first - clock_timestamp()) * 1000);
end
$$;
