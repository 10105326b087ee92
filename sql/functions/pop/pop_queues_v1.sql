-- pop_queues_v1: finds the queue of each claim, and creates those that are missing.
--
-- Parameters: by claim, as of log_pop_multi_v1
-- Returns:    p_ids, p_waits, p_job_ids  by claim: the queue, its minPopWaitTime and its job
--                 partition
--             p_restricted  the claims that a pause or limit applies to
-- Raises:     QP001 if a queue is missing that must exist; QP003 if a group is filtered
-- Tables:     queues, log_catalog (read)
-- Locks:      those of log_queue_create_v1
create or replace function queen.pop_queues_v1(
    p_queues text[],
    p_groups text[],
    out p_ids uuid[],
    out p_waits int[],
    out p_job_ids uuid[],
    out p_restricted int[],
    p_must_exist boolean[]
)
language plpgsql
as $$
declare
    v_is_filtered boolean;
begin
    for v_try in 1 .. 2 loop
        select array_agg(q.id order by u.ord),
               array_agg(q.min_pop_wait_time order by u.ord),
               array_agg(k.id order by u.ord),
               array_agg(u.ord::int)
                   filter (where queen.claim_is_restricted_v1(row(q.*), p_groups[u.ord])),
               bool_or(p_groups[u.ord] = any (q.filtered_groups))
        into p_ids, p_waits, p_job_ids, p_restricted, v_is_filtered
        from unnest(p_queues) with ordinality as u (name, ord)
        left join queen.queues q on q.name = u.name
        left join queen.log_catalog k
            on k.queue_id = q.id and k.name = queen.job_partition_name_v1();
        if v_is_filtered then
            raise exception 'the group is filtered' using errcode = 'QP003';
        end if;
        exit when array_position(p_ids, null) is null;
        if true in (select p_must_exist[n] from unnest(array_positions(p_ids, null)) as n) then
            raise exception 'the queue does not exist' using errcode = 'QP001';
        end if;
        perform queen.log_queue_create_v1(p_queues);
    end loop;
end
$$;
