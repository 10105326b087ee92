-- schedule_blocker_v1: the blockedBy of a schedule, from its columns: the row of schedule_advice_v1
-- as JSON, or NULL.
--
-- Tables:     those of schedule_holder_v1
-- Locks:      none
create or replace function queen.schedule_blocker_v1(p_key text, p_job_id uuid)
returns text
language plpgsql stable strict
as $$
begin
    return (
        select to_json(a)::text
        from queen.schedule_holder_v1(p_job_id) as h,
             queen.schedule_advice_v1(p_key, h.consumer_group) as a
        where h.blocks
    );
end
$$;
