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
--             log_clear_v1, filter_copies_clear_v1, log_cleanup_begin_v2, feed_cut_add_v1 and
--             queue_size_forget_v1
-- Locks, in order: those of flow_jobs_clear_v1;
--             the queues row KEY SHARE, or FOR NO KEY UPDATE in the step with its job partition;
--             log_partitions FOR NO KEY UPDATE ascending by id, those of log_clear_v1; or only the
--             row of a large queue FOR NO KEY UPDATE
create or replace function queen.queue_clear_v2(
    p_queue text,
    p_partition text,
    p_from text,
    p_step int,
    p_counts boolean,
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
    v_queues uuid[]; -- with the hidden queues of its filtered groups
    v_ids uuid[];
    v_epoch bigint;
    v_held int := 0;
    v_more boolean;
    v_row queen.queues;
begin
    -- 1. Drop the held jobs first. If some are left, the next step starts here again.
    if p_partition in ('', 'Default') and p_from = '' then
        select *
        into v_held, v_more
        from queen.flow_jobs_clear_v1(p_queue, 10 * p_step);
        if v_more then
            select v_held, '', 0 into cleared, next, skipped;
            return;
        end if;
        perform queen.flow_offsets_settle_v1(partition.id)
        from queen.queues, queen.partitions_named_v1(queues.id, 'Default') as partition (id)
        where queues.name = p_queue;
    end if;

    -- 2. Lock the queue. To clear all of a large one, begin an epoch and start the cleanup.
    select queues.id
    into v_queue
    from queen.queues
    where queues.name = p_queue
    for key share;
    perform queen.queue_size_forget_v1(v_queue); -- so a full queue accepts pushes at once
    if p_partition = ''
        and p_from = ''
        and exists (
            select
            from queen.log_catalog_page_v1(v_queue, p_from => '', p_limit => 1, p_offset => p_small)
        )
    then
        cleared := v_held + (queen.queue_stored_v1(v_queue)).messages;
        skipped := case
            when p_counts
                then (select figures.pending from queen.queue_load_v1(array[v_queue]) as figures)
            else 0
        end;
        perform from queen.queues where queues.id = v_queue for no key update;
        v_queues := v_queue || array(select id from queen.queues where queues.filter_of = v_queue);
        v_epoch := queen.log_epoch_begin_v1();
        update queen.queues
        set cleared_before = v_epoch, jobs_cleared_at = clock_timestamp()
        where queues.id = any (v_queues);
        perform queen.feed_cut_add_v1(v_queue);
        perform queen.log_cleanup_begin_v2(unnest(v_queues), p_group => null);
        perform queen.retry_tallies_void_v1(log_groups.id)
        from queen.log_groups
        where log_groups.queue_id = any (v_queues);
        delete from queen.log_jobs
        where log_jobs.group_id = any (array(
                      select log_groups.id
                      from queen.log_groups
                      where log_groups.queue_id = any (v_queues)
                  ));
        return;
    end if;

    -- 3. Otherwise choose the partitions of this step.
    select array_agg(page.id) filter (where (page.place > p_step) is not true),
           min(page.name) filter (where page.place > p_step)
    into v_ids, next
    from (
        select catalog.id, catalog.name, catalog.place
        from queen.log_catalog_page_v1(v_queue, p_from, p_step + 1)
            with ordinality as catalog (id, name, place)
        where p_partition = ''
        union all
        select catalog.id, catalog.name, 1 as place
        from queen.partitions_named_v1(v_queue, nullif(p_partition, '')) as named (id),
             queen.log_catalog_v1(named.id) as catalog
    ) as page;
    if v_ids is null then
        cleared := case
            when v_queue is not null and (p_partition = '' or v_held > 0) then v_held
        end;
        skipped := 0;
        return;
    end if;

    -- 4. Note a clear of the job partition, and lock the partitions that have messages or work.
    update queen.queues
    set jobs_cleared_at = clock_timestamp()
    where queues.id = v_queue
      and exists (
          select
          from unnest(v_ids) as chosen (id)
          where queen.job_partition_is_v1(chosen.id)
      );
    v_ids := queen.log_partitions_lock_v1(
        array(
            select partition.id
            from unnest(v_ids) as chosen (id), queen.log_partition_v1(chosen.id) as partition
            where partition.log_start <= partition.last_offset
              or exists (select from queen.log_work where log_work.partition_id = partition.id)
        ),
        p_wait => true);
    perform queen.await_standby_v1();

    -- 5. Delete their messages. skipped is the difference in pending messages before and after.
    select * into v_row from queen.queues where queues.id = v_queue;
    skipped := (
        select coalesce(sum(figures.pending), 0)
        from unnest(v_ids) as chosen (id),
             queen.partition_shown_load_v1(chosen.id, v_row) as figures
    );
    select v_held + step.cleared,
           least(
               next,
               (
                   select min(catalog.name)
                   from unnest(step.unfinished) as remaining (id),
                        queen.log_catalog_v1(remaining.id) as catalog
               ))
    into cleared, next
    from queen.log_clear_v1(v_ids, p_all => true, p_step => p_step) as step;
    perform queen.filter_copies_clear_v1(v_ids) where v_row.filtered_groups is not null;
    skipped := skipped
        - (
            select coalesce(sum(figures.pending), 0)
            from unnest(v_ids) as chosen (id),
                 queen.partition_shown_load_v1(chosen.id, v_row) as figures
        );
end
$$;
