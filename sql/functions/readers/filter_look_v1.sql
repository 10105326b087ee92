-- filter_look_v1: finds the filtered groups of a call, and says whether it should wait for the
-- keeper.
--
-- Parameters: p_queues, p_groups, p_wants  aligned: the call's entries. For a pop by labels, one
--                 without a queue. A call that is no pop wants 0 messages.
--             p_namespace, p_task  of a pop by labels
--             p_condition .. p_conflate  as of filter_open_v1
--             p_upto, p_partition  as of filter_lag_v1; p_upto NULL = the call does not wait
-- Returns:    a row for each filtered group: its entry from 1, the stored name of its source, and
--             the results of filter_open_v1 and filter_lag_v1
-- Tables, Locks: those of the functions called
create or replace function queen.filter_look_v1(
    p_queues text[],
    p_groups text[],
    p_wants int[],
    p_namespace text,
    p_task text,
    p_condition text,
    p_mode text,
    p_from text,
    p_conflate boolean,
    p_upto timestamptz,
    p_partition text
)
returns table (
    entry int, source text, name text, is_new boolean, is_behind boolean, is_stocked boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
begin
    for entry, source in
        select asked.place, asked.queue
        from unnest(p_queues, p_groups) with ordinality as asked (queue, consumer_group, place)
        where p_condition is not null
           or queen.queue_serving_v1(asked.queue, asked.consumer_group) <> asked.queue
        union all
        select 1, queen.name_source_v1(labelled.name)
        from queen.pop_labelled_queues_v1(p_namespace, p_task, p_groups[1], null) as labelled
        where p_queues[1] = '' and queen.name_is_filter_v1(labelled.name)
    loop
        select *
        into name, is_new
        from queen.filter_open_v1(source, p_groups[entry], p_condition, p_mode, p_from, p_conflate);
        continue when name is null;
        perform queen.filter_reopen_v1(hidden)
        from queen.queues hidden, queen.log_group_v1(hidden.id, hidden.filter_group) as member
        where p_wants[entry] > 0
          and hidden.name = filter_look_v1.name
          and member.cursors_from is null;
        select false, false into is_behind, is_stocked;
        if p_upto is not null then
            select *
            into is_behind, is_stocked
            from queen.filter_lag_v1(name, p_upto, nullif(p_wants[entry], 0), p_partition);
        end if;
        return next;
    end loop;
end
$$;
