-- message_status_v1: the status of one message.
--
-- Parameters: p_partition_id, p_offset  its place
--             p_completed_upto, p_span_from, p_span_to, p_retrying  from log_progress_v1
--             p_of_rows  from message_rows_v1
-- Returns:    dead_letter, completed, processing, retrying or pending, and by its rows also cancelled
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.message_status_v1(p_partition_id uuid, p_offset bigint, p_completed_upto bigint,
                                                   p_span_from bigint[], p_span_to bigint[], p_of_rows text default null,
                                                   p_retrying bigint[] default null)
returns text
language sql stable
as $$
    select case
        when exists (select 1 from queen.log_dlq d where d.partition_id = p_partition_id and d."offset" = p_offset)
            then 'dead_letter'
        when p_of_rows is not null then p_of_rows
        when p_offset = any (p_retrying) then 'retrying'
        when p_offset <= p_completed_upto then 'completed'
        when exists (select 1 from unnest(p_span_from, p_span_to) as s (low, high)
                     where p_offset between s.low and s.high) then 'processing'
        else 'pending'
    end;
$$;
