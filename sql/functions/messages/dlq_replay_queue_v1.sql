-- dlq_replay_queue_v1: the queue in which the next step of a bulk replay takes its dead letters.
--
-- Parameters: as of dlq_replay_plan_v2
-- Returns:    the first hidden queue of p_queue that has some to replay, or else p_queue itself;
--             NULL = no such queue
-- Algorithm:  the hidden queues come first, because their groups leave no dead letter stranded.
-- Tables:     queues, log_dlq, those of dlq_queues_v1 (read)
-- Locks:      none
create or replace function queen.dlq_replay_queue_v1(
    p_queue text,
    p_group text,
    p_partition text,
    p_from timestamptz,
    p_to timestamptz,
    p_reason text,
    p_cause text
)
returns uuid
language plpgsql stable
as $$
declare
    c_source constant uuid := (
        select queues.id
        from queen.queues
        where queues.name = p_queue and queen.scope_has_v1(queues.name)
    );
    v_hidden record;
begin
    for v_hidden in select id, name from queen.queues where queues.filter_of = c_source loop
        if exists (
            select
            from queen.dlq_matching_v1(
                v_hidden.name, p_group, p_partition, p_from, p_to, p_reason, null, p_cause
            ) as letter
            where letter.payload is not null
        ) then
            return v_hidden.id;
        end if;
    end loop;
    return c_source;
end
$$;
