-- job_held_json_v1: the member `held` of a queue's counts, as an object; NULL if it has no held
-- job.
--
-- Tables, Locks: those of job_held_v1
create or replace function queen.job_held_json_v1(p_queue text)
returns json
language plpgsql stable
as $$
declare
    c_held constant bigint := queen.job_held_v1(p_queue, queen.flow_count_limit_v1());
begin
    return case when c_held > 0 then json_build_object('held', c_held) end;
end
$$;
