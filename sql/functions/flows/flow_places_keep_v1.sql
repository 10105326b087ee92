-- flow_places_keep_v1: keeps the step from ending the open jobs that a move has just rewound.
--
-- Parameters: p_from, p_upto  their offsets, inclusive
-- Returns:    the offsets of those that keep their places
-- Algorithm:  the rows are written, so that a step with an older snapshot passes them over.
--             A step that holds one may be waiting for the caller's cursor. So the wait is short,
--             and a row that stays locked is left out.
-- Tables:     flow_jobs (update)
-- Locks:      those rows, waiting at most 0.5 s for each
create or replace function queen.flow_places_keep_v1(
    p_partition_id uuid, p_from bigint, p_upto bigint
)
returns int8multirange
language plpgsql
set lock_timeout = '500ms'
as $$
declare
    v_open int8multirange;
begin
    begin
        perform
        from queen.flow_jobs job
        where job.partition_id = p_partition_id
          and job."offset" between p_from and p_upto
          and (job.state = 'open') is true
        for update;
    exception when lock_not_available or deadlock_detected then
        null;
    end;
    with touched as (
        update queen.flow_jobs job
        set state = job.state
        where job.ctid = any (array(
                      select open_job.ctid
                      from queen.flow_jobs open_job
                      where open_job.partition_id = p_partition_id
                        and open_job."offset" between p_from and p_upto
                        and (open_job.state = 'open') is true
                      for update skip locked
                  ))
        returning job."offset"
    )
    select coalesce(range_agg(int8range(touched."offset", touched."offset" + 1)), '{}')
    into v_open
    from touched;
    return v_open;
end
$$;
