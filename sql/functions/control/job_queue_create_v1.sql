-- job_queue_create_v1: creates a missing queue as a job queue, with these options as its first
-- definition.
-- A bare job queue counts as missing, and keeps its jobs (job_queue_is_bare_v1).
--
-- Parameters: p_options  as they would be stored, without nulls
--             p_admin    as of configure_v2
-- Returns:    as configure_v2; no row if the queue exists
-- Tables:     queue_definitions (insert), those of configure_v2
-- Locks:      the new queues row, or that of a bare queue FOR UPDATE
create or replace function queen.job_queue_create_v1(
    p_queue text, p_options jsonb default '{}', p_admin boolean default false
)
returns table (changed text[], warnings jsonb)
language plpgsql
as $$
declare
    c_options constant jsonb := queen.job_queue_options_v1() || p_options;
    v_id uuid;
    v_mode text := 'create';
begin
    perform
    from queen.queues q
    where q.name = p_queue and queen.job_queue_is_bare_v1(q)
    for update;
    if found then
        v_mode := 'replace';
    elsif exists (select from queen.queues q where q.name = p_queue) then
        return;
    end if;
    begin
        select c.answer ->> 'queueId', c.changed, c.warnings
        into v_id, changed, warnings
        from queen.configure_v2(
            p_queue,
            jsonb_build_object('mode', v_mode, 'options', c_options),
            p_admin,
            p_literal => true) as c;
    exception when duplicate_object then
        return;
    end;
    insert into queen.queue_definitions (queue_id, options)
    values (v_id, c_options)
    on conflict (queue_id)
    do update
    set options = excluded.options;
    return next;
end
$$;
