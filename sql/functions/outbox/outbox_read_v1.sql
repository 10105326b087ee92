-- outbox_read_v1: the oldest messages of the outbox: at most p_most_rows, and no further one after
-- p_most_bytes of payloads.
--
-- Returns:    no rows during push maintenance; dedups: the queue has a dedup window;
--             byte_limit: of queue_byte_limit_v1
-- Algorithm:  at a row with job_queue whose queue is missing, it creates all such queues of the
--             page.
-- Tables:     outbox, queues, system_state (read), those of job_queue_create_v1
-- Locks:      new queues by name
create or replace function queen.outbox_read_v1(
    p_most_rows int, p_most_bytes int
)
returns table (
    id bigint,
    message_id uuid,
    queue text,
    partition text,
    transaction_id text,
    payload text,
    dedups boolean,
    spread int,
    delayed boolean,
    byte_limit bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_first constant bigint := queen.outbox_first_id_v1();
    v_asks_queue boolean;
begin
    for id, message_id, queue, partition, transaction_id, payload, delayed, v_asks_queue, dedups,
        byte_limit, spread in
        select o.id, o.message_id, o.queue, o.partition, o.transaction_id, o.payload,
               o.deliver_at is not null, o.job_queue,
               stored.dedups, coalesce(stored.byte_limit, 0),
               case when o.partition = 'Default' then queen.queue_spread_v1(o.queue) else 0 end
        from (
            select x.*,
                   sum(octet_length(x.payload)) over (order by x.id)
                       - octet_length(x.payload) as before
            from queen.outbox x
            where x.id >= c_first
            order by x.id
            limit p_most_rows
        ) as o
        left join lateral (
            select q.dedup_window_seconds > 0 as dedups, queen.queue_byte_limit_v1(q) as byte_limit
            from queen.queues q
            where q.name = o.queue
            limit 1
        ) as stored on true
        where o.before < p_most_bytes and not (select m.push from queen.maintenance_get_v1() as m)
        order by o.id
    loop
        if dedups is null
        then -- the loop's snapshot lacks the queue
            if v_asks_queue and not exists (select from queen.queues q where q.name = queue) then
                perform queen.job_queue_create_v1(n.queue)
                from (
                    select distinct o.queue
                    from (
                        select x.queue, x.job_queue
                        from queen.outbox x
                        where x.id >= outbox_read_v1.id
                        order by x.id
                        limit p_most_rows
                    ) as o
                    where o.job_queue
                      and (select true from queen.queues q where q.name = o.queue) is null
                    order by 1
                ) as n;
            end if;
            dedups := true;
            spread := case when partition = 'Default' then queen.queue_spread_v1(queue) else 0 end;
        end if;
        return next;
    end loop;
end
$$;
