-- outbox_read_v1: the oldest messages of the outbox: at most p_most_rows, and no further one after p_most_bytes of payloads.
--
-- Parameters: p_delayed  also those with a delay
-- Returns:    no rows during push maintenance; dedups: the queue has a dedup window
-- Tables:     outbox, queues, system_state (read)
-- Locks:      none
create or replace function queen.outbox_read_v1(p_delayed boolean default false, p_most_rows int default 1000,
                                                p_most_bytes int default 8 << 20)
returns table (id bigint, message_id uuid, queue text, partition text, transaction_id text, payload text,
               dedups boolean, spread int, delayed boolean)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_first constant bigint := queen.outbox_first_id_v1();
begin
    return query
    select o.id, o.message_id, o.queue, o.partition, o.transaction_id, o.payload,
           coalesce((select q.dedup_window_seconds > 0 from queen.queues q where q.name = o.queue), true),
           case when o.partition = 'Default' then queen.queue_spread_v1(o.queue) else 0 end, o.deliver_at is not null
    from (select x.*, sum(octet_length(x.payload)) over (order by x.id) - octet_length(x.payload) as before
          from queen.outbox x where x.id >= c_first and (p_delayed or x.deliver_at is null) order by x.id limit p_most_rows) as o
    where o.before < p_most_bytes and not (select m.push from queen.maintenance_get_v1() as m)
    order by o.id;
end
$$;
