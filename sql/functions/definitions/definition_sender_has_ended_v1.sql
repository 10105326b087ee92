-- definition_sender_has_ended_v1: whether a worker that has ended sent this unnamed definition.
--
-- Parameters: p_after  workers that started before this do not keep the definition in force
-- Algorithm:  a deploy script makes the same request as a package of 0.9.0. But the package sends
--             its first heartbeat soon afterwards, when it has prepared all its tasks.
-- Tables:     defining_workers, those of the functions that it calls (read)
-- Locks:      none
create or replace function queen.definition_sender_has_ended_v1(
    p_definition queen.queue_definitions, p_after timestamptz
)
returns boolean
language plpgsql stable
as $$
declare
    c_prepared_by constant timestamptz := p_definition.started_at + interval '2 minutes';
begin
    -- Without a worker that may have sent it, it is a script's.
    if not exists (
            select
            from queen.library_workers_of_v1(p_definition.queue_id, null) as worker
            where worker.started_at between p_definition.started_at and c_prepared_by
              and (
                  select named.sent_at < p_definition.started_at
                  from queen.defining_workers named
                  where named.key = worker.key
              ) is not true
        )
    then
        return false;
    end if;
    -- Any live worker that has not named itself may have the same definition.
    return not exists (
        select
        from queen.library_workers_of_v1(p_definition.queue_id, null) as worker
        where worker.started_at between p_after and c_prepared_by
          and (select true from queen.defining_workers named where named.key = worker.key) is null
          and queen.defining_worker_is_live_v1(worker.key)
    );
end
$$;
