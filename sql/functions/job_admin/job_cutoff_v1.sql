-- job_cutoff_v1: a number that separates the jobs pushed so far from later ones.
--
-- Returns:    the time for scheduled and held jobs, and otherwise the job partition's last offset
-- Tables:     log_catalog, log_partitions (read)
-- Locks:      none
create or replace function queen.job_cutoff_v1(p_queue_id uuid, p_state text)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_jobs constant uuid := queen.job_partition_of_v1(p_queue_id);
begin
    return case
        when p_state in ('scheduled', 'held') then queen.job_number_v1(clock_timestamp())
        else coalesce((select p.last_offset from queen.log_partition_v1(c_jobs) as p), -1)
    end;
end
$$;
