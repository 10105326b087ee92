-- shown_error_json_v1: nack_error_json_v1 of a cursor in a serving queue.
--
-- Tables:     those of shown_position_v1 (read)
-- Locks:      none
create or replace function queen.shown_error_json_v1(
    p_serving queen.queues, p_partition_id uuid, p_error queen.nack_error
)
returns table (error jsonb)
language sql stable
as $$
    select queen.nack_error_json_v1(p_error) || jsonb_build_object('offset', shown."offset")
    from queen.shown_position_v1(p_serving, p_partition_id, p_error."offset") as shown;
$$;
