-- queue_clear_v2: one step of dropping what is stored in a queue; its configuration, groups and
-- dead letters stay.
--
-- Parameters: p_partition  '' = every partition
--             p_from       '', or `next` of the step before
--             p_step       partitions of a step, which also bounds its segments; NULL = everything
--                 at once
--             p_counts     false: `skipped` is not needed
--             p_small      a queue with more partitions is large
-- Returns:    cleared  messages and held jobs dropped; NULL = no such queue or partition
--             next     the partition with which the next step begins; NULL = done
--             skipped  by how much the queue's pending messages fell
-- Algorithm:  steps are short, because pushes wait for their partitions. A large queue takes only
--             one, which begins an epoch: everything older counts as cleared at once, and the
--             cleanup deletes it.
--             Its rows of log_jobs go at once. The records of ended jobs go too, although their
--             partition may be empty.
--             Held jobs go first, because the end of the open ones would release them.
-- Tables:     log_jobs (delete), queues (update), log_catalog, log_work (read), those of
--             log_clear_v1 and log_cleanup_begin_v2
-- Locks, in order: those of flow_jobs_clear_v1;
--             the queues row KEY SHARE, or FOR NO KEY UPDATE in the step with its job partition;
--             log_partitions FOR NO KEY UPDATE ascending by id, those of log_clear_v1; or only the
--             row of a large queue FOR NO KEY UPDATE
create or replace function queen.queue_clear_v2(
    p_queue text,
    p_partition text,
    p_from text,
    p_step int,
    p_counts boolean default true,
    p_small int default 5000,
    out cleared bigint,
    out next text,
    out skipped bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_queue uuid;
    v_ids uuid[];
    v_held int := 0;
    v_more boolean;
begin
    if p_partition in ('', 'Default') and p_from = '' then
        select *
        into v_held, v_more
        from queen.flow_jobs_clear_v1(p_queue, 10 * p_step);
        if v_more then
            select v_held, '', 0 into cleared, next, skipped;
            return;
        end if;
        perform queen.flow_offsets_settle_v1(k.id)
        from queen.queues q, queen.partitions_named_v1(q.id, 'Default') as k (id)
        where q.name = p_queue;
    end if;
    select q.id
    into v_queue
    from queen.queues q
    where q.name = p_queue
    for key share;
    if p_partition = ''
        and p_from = ''
        and exists (select from queen.log_catalog_page_v1(v_queue, '', 1, p_small))
    then
        cleared := v_held + (queen.queue_stored_v1(v_queue)).messages;
        skipped := case
            when p_counts then (select l.pending from queen.queue_load_v1(array[v_queue]) as l)
            else 0
        end;
        perform from queen.queues q where q.id = v_queue for no key update;
        update queen.queues q
        set cleared_before = queen.log_epoch_begin_v1(), jobs_cleared_at = clock_timestamp()
        where q.id = v_queue;
        perform queen.log_cleanup_begin_v2(v_queue, null);
        perform queen.retry_tallies_void_v1(g.id)
        from queen.log_groups g
        where g.queue_id = v_queue;
        delete from queen.log_jobs j
        where j.group_id = any (array(
                      select g.id from queen.log_groups g where g.queue_id = v_queue
                  ));
        return;
    end if;
    select array_agg(t.id) filter (where (t.place > p_step) is not true),
           min(t.name) filter (where t.place > p_step)
    into v_ids, next
    from (
        select k.id, k.name, k.place
        from queen.log_catalog_page_v1(v_queue, p_from, p_step + 1)
            with ordinality as k (id, name, place)
        where p_partition = ''
        union all
        select k.id, k.name, 1
        from queen.partitions_named_v1(v_queue, nullif(p_partition, '')) as n (id),
             queen.log_catalog_v1(n.id) as k
    ) as t;
    if v_ids is null then
        cleared := case
            when v_queue is not null and (p_partition = '' or v_held > 0) then v_held
        end;
        skipped := 0;
        return;
    end if;
    update queen.queues q
    set jobs_cleared_at = clock_timestamp()
    where q.id = v_queue
      and exists (select from unnest(v_ids) as u (id) where queen.job_partition_is_v1(u.id));
    v_ids := queen.log_partitions_lock_v1(
        array(
            select p.id
            from unnest(v_ids) as u (id), queen.log_partition_v1(u.id) as p
            where p.log_start <= p.last_offset
              or exists (select from queen.log_work w where w.partition_id = p.id)
        ),
        true);
    perform queen.await_standby_v1();

    skipped := (
        select coalesce(sum(l.pending), 0)
        from unnest(v_ids) as u (id), queen.partition_load_v2(u.id) as l
    );
    select v_held + c.cleared,
           least(
               next,
               (
                   select min(k.name)
                   from unnest(c.unfinished) as u (id), queen.log_catalog_v1(u.id) as k
               ))
    into cleared, next
    from queen.log_clear_v1(v_ids, true, p_step) as c;
    skipped := skipped
        - (
            select coalesce(sum(l.pending), 0)
            from unnest(v_ids) as u (id), queen.partition_load_v2(u.id) as l
        );
end
$$;
