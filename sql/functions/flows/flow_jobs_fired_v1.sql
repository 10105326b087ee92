-- flow_jobs_fired_v1: notes where a fire has stored the jobs of one segment.
--
-- Parameters: p_message_ids  of the segment's messages, in their order; NULL for one without a flow
-- Tables:     flow_jobs (update)
-- Locks:      the caller holds the timers
create or replace function queen.flow_jobs_fired_v1(
    p_message_ids uuid[], p_partition_id uuid, p_base_offset bigint
)
returns void
language plpgsql
as $$
begin
    update queen.flow_jobs f
    set state = 'open',
        watch = 'new',
        listed_at = clock_timestamp(),
        partition_id = p_partition_id,
        "offset" = p_base_offset + array_position(p_message_ids, f.message_id) - 1
    where f.message_id = any (p_message_ids);
end
$$;
