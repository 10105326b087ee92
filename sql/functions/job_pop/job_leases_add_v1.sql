-- job_leases_add_v1: a job cursor's job_leases after autopilot has leased its only new job.
--
-- Algorithm:  finding the leases that have ended takes a statement, so only every eighth job pays
--             for it.
-- Tables, Locks: those of job_width_v1
create or replace function queen.job_leases_add_v1(
    p_cursor queen.log_consumers, p_group_id bigint, p_now timestamptz
)
returns queen.job_lease[]
language plpgsql
as $$
declare
    v_leases queen.job_lease[] := p_cursor.job_leases;
begin
    if p_cursor.committed % 8 = 0 then
        v_leases := (queen.job_width_v1(p_cursor, p_group_id, p_now, 1, p_now, 1, 1)).leases;
    end if;
    return queen.job_leases_kept_v1(
        v_leases || row(p_now, p_cursor.committed + 1, 1, false)::queen.job_lease);
end
$$;
