-- sqs_is_only_reader_v1: whether SQS clients read an ordered queue, and nothing shows a native
-- consumer.
--
-- Algorithm:  both protocols share the default group, and a pop keeps no record of its own. So this
--             looks at who has subscribed, and at each cursor's lease and last ack. Only autoAck
--             passes messages without an ack or a skip.
-- Tables:     consumer_groups_metadata, queue_fetches, log_catalog, log_consumers (read)
-- Locks:      none
create or replace function queen.sqs_is_only_reader_v1(p_queue_id uuid)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_only_subscriber constant boolean := (
        select bool_and(m.by_sqs is true)
        from queen.consumer_groups_metadata m
        where m.queue_id = p_queue_id and not queen.subscription_awaits_pop_v1(m)
    );
begin
    if c_only_subscriber is not true
        or exists (select from queen.queue_fetches f where f.queue_id = p_queue_id)
    then
        return false;
    end if;
    return not exists (
        select
        from queen.log_catalog k, queen.log_cursor_v1(k.id, '__QUEUE_MODE__') as c
        cross join lateral (
            select not queen.lease_is_of_sqs_v1(c.worker_id) as leased,
                   c.released_upto is not null
                   and queen.lease_is_of_sqs_v1(c.released_worker) is not true as acked,
                   c.total_consumed > 0
                   and c.committed > coalesce(c.released_upto, -1)
                   and (c.skips @> c.committed) is not true as auto_acked
        ) as native
        where k.queue_id = p_queue_id and (native.leased or native.acked or native.auto_acked)
    );
end
$$;
