-- readers_turn_v1: waits until no other call changes which queues of a tenant read which.
--
-- Parameters: p_queue  the stored name of any queue of that tenant
-- Algorithm:  such a change locks a reader and its sources in no fixed order, and its search for
--             loops must see every other change.
-- Locks:      advisory (the tenant). Take it before any row.
create or replace function queen.readers_turn_v1(p_queue text)
returns void
language sql
as $$
    select pg_advisory_xact_lock(
        hashtextextended('queen.readers/' || queen.name_tenant_v1(p_queue), 42));
$$;
