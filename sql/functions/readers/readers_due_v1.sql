-- readers_due_v1: the places of reading queues that have rows on their work lists, or earlier
-- rules.
--
-- Returns:    no rows during push maintenance
--             source  its stored name
--             is_due  a claim would get a message or has a cursor to mend or rules to settle,
--                 or the list is so long that only a claim should read it
--             byte_limit  of the reading queue (queue_byte_limit_v1)
-- Algorithm:  it steps through the group ids of queue_sources and log_work in turn, each time to
--             the next one at or after the other's. So idle readers cost nothing, nor do the
--             lists of other groups.
-- Tables:     queue_sources, reader_rules, log_work, log_groups, queues, those of
--             log_pop_pending_v2 (read)
-- Locks:      none
create or replace function queen.readers_due_v1()
returns table (group_id bigint, source text, is_due boolean, byte_limit bigint)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    c_long constant int := 200; -- rows of a work list
    v_from bigint := 1;
    v_reader bigint;
begin
    loop
        select min(link.group_id)
        into v_reader
        from queen.queue_sources link
        where link.group_id >= v_from;
        exit when v_reader is null;
        select listed.group_id
        into v_from
        from queen.log_work listed
        where listed.group_id >= v_reader
          and listed.group_id > 0
          and listed.shelved_until <= 'infinity'
        order by listed.group_id
        limit 1;
        select least(v_from, min(rule.group_id))
        into v_from
        from queen.reader_rules rule
        where rule.group_id >= v_reader;
        exit when v_from is null;
        continue when v_from > v_reader;
        v_from := v_reader + 1;

        exit when (select switches.push from queen.maintenance_get_v1() as switches);
        return query
        select place.id, queues.name,
               queen.log_unshelved_nth_v1(queues, place.id, c_now, 0, c_long) is not null
               or queen.reader_rules_end_v1(place.id) is not null
               or exists (
                   select
                   from queen.log_pop_pending_v2(
                       array[place.queue_id], null, place.consumer_group, c_now,
                       p_want => 1) as listed
                   where listed.claimable_at < c_now
                      or listed.missing
                      or listed.behind and listed.claimable_at is null
               ),
               (
                   select queen.queue_byte_limit_v1(reader)
                   from queen.queue_sources link
                   join queen.queues reader on reader.id = link.reader_id
                   where link.group_id = place.id
               )
        from queen.log_groups place
        join queen.queues on queues.id = place.queue_id
        where place.id = v_reader;
    end loop;
end
$$;
