-- definition_has_unnamed_worker_v1: whether a definition that names no worker may have a live one.
--
-- Parameters: p_after  workers that started before this do not count
-- Algorithm:  a package of 0.9.0 sends its first heartbeat when it has prepared all its tasks.
-- Tables:     defining_workers, those of the functions that it calls (read)
-- Locks:      none
create or replace function queen.definition_has_unnamed_worker_v1(
    p_definition queen.queue_definitions, p_after timestamptz)
returns boolean
language plpgsql stable
as $$
declare
    c_prepared_by constant timestamptz := p_definition.started_at + interval '2 minutes';
begin
    if statement_timestamp() < c_prepared_by and not exists (
        select from queen.library_workers_of_v1(p_definition.queue_id, null) as w
        where w.started_at >= p_definition.started_at)
    then
        return true;
    end if;
    return exists (
        select from queen.library_workers_of_v1(p_definition.queue_id, null) as w
        where w.started_at between p_after and c_prepared_by
          and (select true from queen.defining_workers d where d.key = w.key) is null
          and queen.defining_worker_is_live_v1(w.key));
end
$$;
