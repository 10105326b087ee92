-- push_fired_offset_v1: where the fire of a delayed push has stored its message; NULL = that is
-- gone.
--
-- Parameters: p_fired_at  of its receipt
-- Tables:     those of log_offset_at_v1 and job_search_v1
-- Locks:      none
create or replace function queen.push_fired_offset_v1(
    p_partition_id uuid, p_hash bytea, p_fired_at timestamptz
)
returns bigint
language plpgsql stable strict
as $$
declare
    c_batch constant int := 1000; -- timers in one fire, at most
    c_upto constant bigint := queen.log_offset_at_v1(p_partition_id, p_fired_at);
begin
    return queen.job_search_v1(p_partition_id, p_hash, c_upto - c_batch, c_upto);
end
$$;
