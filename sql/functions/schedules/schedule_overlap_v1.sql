-- schedule_overlap_v1: why a schedule with overlap "skip" must not push now; NULL = its last tick
-- has ended in every group.
--
-- Parameters: p_job_id  the partitionId of that tick
-- Tables:     those of schedule_holder_v1
-- Locks:      none
create or replace function queen.schedule_overlap_v1(p_job_id uuid)
returns text
language plpgsql stable strict
as $$
begin
    return (
        select format('the last job is still %s', h.state)
            || case
                when h.consumer_group is null then ', and no group reads the queue'
                else ' in ' || queen.schedule_group_text_v1(h.consumer_group)
            end || case when h.paused then ', and delivery is paused' else '' end
        from queen.schedule_holder_v1(p_job_id) as h
    );
end
$$;
