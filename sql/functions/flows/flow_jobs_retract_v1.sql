-- flow_jobs_retract_v1: undoes this transaction's flow_jobs_add_v1 for jobs that have turned out to
-- be duplicates.
--
-- Parameters: p_message_ids  NULL = none
-- Tables:     flow_jobs (update, delete)
-- Locks:      the caller holds them all
create or replace function queen.flow_jobs_retract_v1(p_message_ids uuid[])
returns void
language plpgsql strict
as $$
declare
    v_failures uuid[];
begin
    with removed as (
        delete from queen.flow_jobs f
        where f.message_id = any (p_message_ids)
        returning f.replaces
    )
    select array_agg(u.id)
    into v_failures
    from removed r, unnest(r.replaces) as u (id);
    perform queen.flow_jobs_replace_v1(v_failures, p_replaced => false);
end
$$;
