-- job_attempts_trim_v1: deletes the entries of these jobs that their history no longer shows.
--
-- Tables:     job_attempts (delete)
-- Locks:      the caller holds the jobs' rows
create or replace function queen.job_attempts_trim_v1(
    p_group_id bigint, p_partition_id uuid, p_offsets bigint[]
)
returns void
language plpgsql
as $$
declare
    c_shown constant int := 20;
    v_offset bigint;
begin
    foreach v_offset in array p_offsets loop
        delete from queen.job_attempts a
        where a.group_id = p_group_id
          and a."offset" = v_offset
          and a.seq <> all (array(
                  select x.seq
                  from queen.job_attempts_shown_v1(
                      p_group_id, p_partition_id, v_offset, c_shown) as x
              ));
    end loop;
end
$$;
