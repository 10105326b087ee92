-- pop_queues_v1: finds the queue of each claim, and creates those that are missing.
--
-- Parameters: by claim, as of log_pop_multi_v1
-- Returns:    p_ids, p_waits, p_job_ids  by claim: the queue, its minPopWaitTime and its job
--                 partition
--             p_restricted  the claims that a pause or limit applies to
--             p_moved  the claims whose group is served by another queue now (queue_serving_v1).
--                 They get no queue. NULL = none.
-- Raises:     QP001 if a queue is missing that must exist
-- Tables:     queues, log_catalog (read)
-- Locks:      those of log_queue_create_v1
create or replace function queen.pop_queues_v1(
    p_queues text[],
    p_groups text[],
    out p_ids uuid[],
    out p_waits int[],
    out p_job_ids uuid[],
    out p_restricted int[],
    out p_moved int[],
    p_must_exist boolean[]
)
language plpgsql
as $$
declare
    v_claim int;
begin
    for v_try in 1 .. 2 loop
        select array_agg(q.id order by u.ord),
               array_agg(q.min_pop_wait_time order by u.ord),
               array_agg(k.id order by u.ord),
               array_agg(u.ord::int)
                   filter (where queen.claim_is_restricted_v1(row(q.*), p_groups[u.ord]))
        into p_ids, p_waits, p_job_ids, p_restricted
        from unnest(p_queues) with ordinality as u (name, ord)
        left join queen.queues q
            on q.name = u.name and (p_groups[u.ord] = any (q.filtered_groups)) is not true
        left join queen.log_catalog k
            on k.queue_id = q.id and k.name = queen.job_partition_name_v1();
        exit when array_position(p_ids, null) is null;
        foreach v_claim in array array_positions(p_ids, null) loop
            continue when p_queues[v_claim] is null;
            if queen.name_is_filter_v1(p_queues[v_claim])
                or queen.queue_serving_v1(p_queues[v_claim], p_groups[v_claim]) <> p_queues[v_claim]
            then
                p_moved := p_moved || v_claim;
                p_queues[v_claim] := null;
            elsif p_must_exist[v_claim] then
                raise exception 'the queue does not exist' using errcode = 'QP001';
            end if;
        end loop;
        perform queen.log_queue_create_v1(p_queues);
    end loop;
end
$$;
