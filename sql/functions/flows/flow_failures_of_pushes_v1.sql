-- flow_failures_of_pushes_v1: the failures that new jobs replace.
--
-- Parameters: as of flow_jobs_add_v1
-- Returns:    by the message id of each job that replaces any, those of its failures as the text of
--             an array; NULL = none does
-- Tables:     those of flow_failures_of_id_v2
-- Locks:      none
create or replace function queen.flow_failures_of_pushes_v1(
    p_pushes queen.timer_push[], p_stored uuid[]
)
returns jsonb
language plpgsql stable
set enable_sort = off
as $$
declare
    v_failures jsonb;
begin
    select jsonb_object_agg(p.message_id, found.ids::text)
    into v_failures
    from queen.flow_pushes_v1(p_pushes, p_stored) as p
    cross join lateral (
        select array(
            select f.message_id from queen.flow_failures_of_id_v2(p.key, p.queue, p.id) as f
        )
        offset 0
    ) as found (ids)
    where p.id <> p.message_id::text -- an id that the broker has made is new
      and found.ids <> '{}';
    return v_failures;
end
$$;
