-- queue_deletion_next_v1: a deleted queue whose messages are all counted, for the keeper's audit
-- line.
--
-- Parameters: p_logged  the queue of the call before, whose line is written; NULL = none
-- Returns:    at most one row. It is returned again until a call names it, so a keeper that dies
--             loses no line.
-- Tables:     queue_deletions (read, delete), log_deleted_queues (read)
-- Locks:      the row of p_logged
create or replace function queen.queue_deletion_next_v1(p_logged uuid)
returns table (
    queue_id uuid,
    messages bigint,
    tenant text,
    address bytea,
    request_id bytea,
    subject bytea,
    queue text
)
language plpgsql
as $$
begin
    delete from queen.queue_deletions d where d.queue_id = p_logged;
    return query
    select d.queue_id, d.messages, queen.name_tenant_v1(d.queue), d.address, d.request_id,
           d.subject, queen.name_plain_v1(d.queue)
    from queen.queue_deletions d
    where not exists (select from queen.log_deleted_queues q where q.queue_id = d.queue_id)
    limit 1;
end
$$;
