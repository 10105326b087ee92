-- positions_served_v1: a transaction's positions, each with the queue that serves its group.
--
-- Tables:     those of queue_serving_v1 (read)
-- Locks:      none
create or replace function queen.positions_served_v1(p_positions jsonb)
returns jsonb
language plpgsql stable
as $$
begin
    return (
        select jsonb_agg(
            entry || jsonb_build_object(
                'queue', queen.queue_serving_v1(entry ->> 'queue', entry ->> 'group'))
            order by place)
        from jsonb_array_elements(p_positions) with ordinality as listed (entry, place)
    );
end
$$;
