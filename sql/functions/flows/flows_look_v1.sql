-- flows_look_v1: settles the next page of each list whose turn it is, and the rows most likely to
-- have ended.
--
-- Returns:    whether a job may be open
-- Algorithm:  the queues share the rows of each sort of list (README.md). A short list is written
--             only if it changes.
-- Tables:     those of the functions called
-- Locks:      those of flow_jobs_settle_v2; the caller holds the advisory lock
create or replace function queen.flows_look_v1()
returns boolean
language plpgsql
as $$
declare
    c_least_page constant int := 5;
    c_batch constant int := 1000;
    v_turn record;
    v_read record;
    v_list queen.flow_lists;
    v_lists queen.flow_lists[] := '{}'; -- those to store
    v_pages int4range[] := '{}'; -- for each of them, its page within v_tids
    v_page int4range;
    v_tids tid[] := '{}';
    v_changed tid[];
    v_open boolean := false;
begin
    for v_turn in
        select l.list, l.has_grown, s.page, s.likely,
               least(count(*) over sort, s.queues)::int as sharers,
               count(*) over sort > s.queues as rotates,
               row_number() over (sort order by (l.list).served_at) <= s.queues as is_served
        from queen.flow_lists_take_v1() as l
        join (
            values ('new', 10, c_batch, 100), ('final', 100, 20, 50), ('place', 100, 20, 50),
                   ('crowd', 100, 20, 10), ('rest', 10, 0, 10), ('retry', 10, 0, 10),
                   ('failed', 10, 0, 1)
        ) as s (watch, page, likely, queues)
            on s.watch = (l.list).watch
        window sort as (partition by s.watch)
    loop
        v_list := v_turn.list;
        v_open := v_open or v_list.watch <> 'failed';
        v_page := null;
        if v_turn.is_served then
            v_read := queen.flow_list_read_v1(
                v_list,
                p_within => int8range(v_list.resume_from, null),
                p_limit => least(
                    greatest(v_turn.page / v_turn.sharers, c_least_page) + 4 * v_list.changes,
                    c_batch / v_turn.sharers));
            v_list.numbers := v_read.numbers;
            v_list.resume_from := v_read.next;
            v_page := int4range(
                cardinality(v_tids) + 1, cardinality(v_tids) + 1 + cardinality(v_read.tids));
            v_tids := v_tids || v_read.tids;
            if v_turn.likely > 0
                and coalesce((v_turn.list).resume_from, v_list.resume_from) is not null
            then
                v_read := queen.flow_list_read_v1(
                    v_list,
                    p_backwards => v_list.watch <> 'new',
                    p_within => case v_list.watch
                        when 'new' then queen.flow_passed_v1(v_list.partition_id)
                        else '(,)'
                    end,
                    p_limit => v_turn.likely / 10 + 2 * v_turn.likely / (v_turn.sharers + 1));
                v_list.numbers := v_read.numbers;
                v_tids := v_tids || v_read.tids;
            end if;
            if v_turn.rotates then
                v_list.served_at := clock_timestamp();
            end if;
        end if;
        if v_turn.has_grown or v_list is distinct from v_turn.list then
            v_lists := v_lists || v_list;
            v_pages := array_append(v_pages, v_page);
        end if;
    end loop;
    v_changed := queen.flow_jobs_settle_v2(v_tids);
    for i in 1 .. cardinality(v_lists) loop
        v_list := v_lists[i];
        if v_list.resume_from is null then
            v_list.changes := 0;
        elsif v_pages[i] is not null then
            select count(*)
            into v_list.changes
            from unnest(v_tids[lower(v_pages[i]):upper(v_pages[i]) - 1]) as r
            where r = any (v_changed);
        end if;
        perform queen.flow_list_put_v1(v_list);
    end loop;
    return v_open or v_changed <> '{}';
end
$$;
