-- leases_list_v1: the running leases of a queue, oldest first. It shows no lease id, with which a
-- reader could ack.
--
-- Returns:    the answer of GET /api/v1/resources/queues/:queue/leases, as text; NULL if the queue
--             does not exist
-- Tables:     queues, those of queue_leases_v1 and lease_holder_v1 (read)
-- Locks:      none
create or replace function queen.leases_list_v1(p_queue text, p_limit int, p_offset int)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_queue queen.queues;
begin
    select * into v_queue from queen.queues where queues.name = p_queue;
    if not found then
        return null;
    end if;
    return (
        with leases as materialized (
            select lease.*
            from queen.served_groups_v1(v_queue) as served,
                 queen.queue_leases_v1(served.serving_id) as lease
            where queen.group_is_served_v1(served.serving, lease.consumer_group)
        )
        select json_build_object(
            'leases', coalesce(
                json_agg(
                    queen.json_extend_v1(
                        json_build_object(
                            'partition', p.partition,
                            'consumerGroup', p.consumer_group,
                            'holder', queen.lease_holder_v1(p.lease_id),
                            'messages', p.messages,
                            'ageSeconds', queen.seconds_since_v1(p.acquired_at),
                            'expiresAt', queen.time_text_v1(p.expires_at)::json),
                        case
                            when p.job_id is not null
                                then json_build_object('kind', 'job', 'partitionId', p.job_id)
                            else queen.group_reader_json_v1(v_queue.id, p.consumer_group)
                        end)
                    order by p.acquired_at,
                    p.partition, p.consumer_group, p.job_id),
                '[]'),
            'total', (select count(*) from leases))::text
        from (
            select *
            from leases l
            order by l.acquired_at, l.partition, l.consumer_group, l.job_id
            limit p_limit
            offset p_offset
        ) as p
    );
end
$$;
