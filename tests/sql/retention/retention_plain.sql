-- In random states, the cut of plain partitions leaves all tables as the general cut does.
\ir ../helpers.psql
select no_plan();

create temp table queues (name, options) as values
    ('ordered', '{"retryDelay": 0}'::jsonb),
    ('pausing', '{"retryDelay": 600000}'),
    ('later', '{"retryMode": "later", "retryDelay": 600000}'),
    ('sparing', '{"retentionEnabled": true, "retentionSeconds": 999999, "retentionKeepLast": 2}'),
    ('filtered', '{"retryDelay": 0}'),
    ('unread', '{}'),
    ('awaited.q', '{}');
select queen.label_subscribe_v1('awaited', '', 'away', 'all', '') \g /dev/null
select pg_temp.configure(name, options) from queues where options <> '{}' \g /dev/null
select queen.filter_create_v1('filtered', 'g', 'data.even = true', 'all', '', null) \g /dev/null
select pg_temp.push('awaited.q', 'p0', '{m0}') \g /dev/null
select ok(queen.group_is_absent_v1(id, 'away'), 'a queue has an absent group') from queen.queues where name = 'awaited.q';
select pg_temp.pop(name, 'w', p_group => g) from queues, unnest('{g,h}'::text[]) as g where name not in ('unread', 'awaited.q') \g /dev/null
update queen.consumer_groups_metadata set conflation = true
where consumer_group = 'h' and queue_id = (select id from queen.queues where name = 'pausing');

-- What the keeper does for the filtered group of a queue. The messages at even offsets match.
create function pg_temp.judge(p_queue text) returns void language plpgsql as $$
declare
    c_place constant bigint := (select link.group_id from queen.queue_sources link join queen.queues on id = source_id where name = p_queue);
    v_run record;
begin
    for v_run in
        select claim.*, array(select off from generate_series(base_offset + start_idx, base_offset + start_idx + take - 1) as off where off % 2 = 0) as matches
        from queen.reader_claim_v1(c_place, 'keeper', 60, 1000, 1000, 1 << 20, 0) as claim
        where take > 0
    loop
        if v_run.matches <> '{}' then
            perform queen.filter_store_v1(
                (queen.push_partitions_v1(array[queen.name_filter_v1(p_queue, 'g')], array[v_run.partition], null, false)).p_ids,
                queen.segments_by_id_v1(null, array[cardinality(v_run.matches)], array[string_agg(pg_temp.hash('m' || off), '')]),
                array[string_agg('m' || off, ',')::bytea], array[v_run.partition_id], v_run.matches)
            from unnest(v_run.matches) as off;
        end if;
        perform queen.reader_ack_v1(c_place, 'keeper', array[v_run.partition_id], array[v_run.batch_end], array[v_run.take])
        where v_run.batch_end < v_run.base_offset + v_run.start_idx + v_run.take;
    end loop;
end $$;

create function pg_temp.act(p_queue text) returns void language plpgsql as $$
declare
    c_partition constant text := 'p' || floor(random() * 5);
    c_id constant uuid := pg_temp.pid(p_queue, c_partition);
    c_group constant text := (array['g', 'h'])[1 + floor(random() * 2)];
    c_dice constant int := floor(random() * case when p_queue in ('unread', 'awaited.q') then 40 else 100 end);
    c_last constant bigint := coalesce((select last_offset from queen.log_partition_v1(c_id)), -1);
    c_cursor constant queen.log_consumers := (select c from queen.log_cursor_v1(c_id, c_group) as c);
    c_next constant bigint := greatest(c_cursor.committed + 1, (select log_start from queen.log_partition_v1(c_id)));
begin
    if c_dice between 40 and 91 and p_queue = 'filtered' and c_id is not null then
        perform pg_temp.judge(p_queue) where random() < 0.7;
        p_queue := queen.queue_serving_v1(p_queue, c_group);
    end if;
    case
    when c_dice < 28 or c_id is null then
        perform pg_temp.push(p_queue, c_partition, array(select 'm' || c_last + n from generate_series(1, 1 + floor(random() * 3)::int) as n));
    when c_dice < 38 then perform pg_temp.age(name, c_partition, '1 hour') from queen.queues where id = any (queen.queue_with_filters_v1(p_queue));
    when c_dice < 39 then perform queen.queue_clear_v2(p_queue, c_partition, '', null, p_counts => true);
    when c_dice < 40 then perform pg_temp.upkeep();
    when c_dice < 66 then perform pg_temp.pop(p_queue, 'w', 1 + floor(random() * 9)::int, 5, c_group, p_auto => true);
    when c_dice < 74 then perform pg_temp.pop(p_queue, 'w', 2, 1, c_group, c_partition);
    when c_dice < 80 then
        perform pg_temp.pop(p_queue, 'w', 1, 1, c_group, c_partition);
        perform pg_temp.ack(p_queue, 'w', format('m%s:%s', c_next, (array['failed', 'retry'])[1 + floor(random() * 2)]), c_group, c_partition);
    when c_dice < 90 then
        perform queen.log_ack_multi_v1(array[c.partition_id], array[c.consumer_group], array[c.batch_end], '{w}', '{1}')
        from queen.log_consumers c where c.partition_id = c_id and c.batch_end is not null;
    when c_dice < 92 then perform pg_temp.expire(p_queue, c_group);
    when c_dice < 96 then
        perform queen.message_dead_letter_v3(gen_random_uuid(), c_id, least(c_next + 1, c_last), null, null, null, now(), 'no', c_group, true, p_ids => '');
    when c_dice < 98 then perform queen.group_seek_v2(c_group, p_queue, c_partition, random() < 0.5, '1970-01-01Z', p_ids => '', p_offset => null);
    else perform queen.group_delete_v3(c_group, p_queue, false, true, 2);
    end case;
end $$;

-- Every row of every table, without the time of the cut and the numbers that it draws from a sequence.
create function pg_temp.everything() returns text[] language plpgsql as $$
declare
    v_table regclass;
    v_rows text[];
    v_all text[];
begin
    for v_table in
        select oid from pg_class
        where relnamespace = 'queen'::regnamespace and relkind = 'r' and pg_relation_size(oid) > 0 and relname <> 'retention_history'
    loop
        execute format($q$select array_agg(%L || (to_jsonb(t) - '{lost_at,position}'::text[])::text) from %1$s t$q$, v_table) into v_rows;
        v_all := v_all || v_rows;
    end loop;
    return v_all;
end $$;

create temp view sources as select id from queen.log_catalog where id = queen.partition_shown_v1(id) order by queue_id, name;
create temp table rounds (round int, kind text, cut int, with_copies int, difference text);
create function pg_temp.compare(p_round int, p_kind text) returns void language plpgsql as $$
declare
    c_before constant timestamptz := case when p_kind = 'size' then 'infinity' else now() - interval '30 minutes' end;
    c_ids constant uuid[] := array(select id from sources);
    c_size constant int[] := array[cardinality(c_ids)];
    c_most constant int := case when p_kind = 'size' then 1 + p_round % 3 else 16 end;
    c_uptos constant bigint[] := array(
        select (select max(end_offset) from (select end_offset from queen.log_segments where partition_id = id order by base_offset limit c_most) as s)
        from unnest(c_ids) as id where p_kind = 'size');
    c_starts constant bigint[] := array(select p.log_start from unnest(c_ids) as given (id), queen.log_partition_v1(given.id) as p);
    c_completed constant boolean := p_kind = 'completed_retention';
    v_cut uuid[];
    v_together text[];
    v_singly text[];
begin
    begin
        perform queen.log_retention_plain_v1(c_ids, array_fill(c_before, c_size), c_uptos,
                                             array_fill(case when c_completed then p_kind else 'retention' end, c_size));
        v_cut := array(select given.id from unnest(c_ids, c_starts) as given (id, start), queen.log_partition_v1(given.id) as p where p.log_start <> start);
        v_together := pg_temp.everything() || (select coalesce(sum(segments), 0) || ' ' || coalesce(sum(messages), 0) from queen.retention_history);
        raise sqlstate 'UNDO1';
    exception when sqlstate 'UNDO1' then
    end;
    begin
        select array[coalesce(sum(cut.segments), 0) || ' ' || coalesce(sum(cut.messages), 0)] into v_singly
        from unnest(v_cut) as id,
             queen.log_retention_cut_v1(id, case when not c_completed then c_before end, case when c_completed then c_before end, c_most) as cut;
        v_singly := pg_temp.everything() || v_singly;
        raise sqlstate 'UNDO1';
    exception when sqlstate 'UNDO1' then
    end;
    insert into rounds select p_round, p_kind, cardinality(v_cut), (select count(*) from unnest(v_cut) as cut, queen.filter_partitions_v1(cut)), (
        select string_agg(line, e'\n') from (
            (select 'together ' || unnest(v_together) except all select 'together ' || unnest(v_singly))
            union all (select 'singly ' || unnest(v_singly) except all select 'singly ' || unnest(v_together))) as lines (line));
end $$;

\o /dev/null
select setseed(0.25);
select 'select pg_temp.act(name) from queues, generate_series(1, 20)',
       format($$select pg_temp.compare(%s, kind) from unnest('{retention,size,completed_retention}'::text[]) as kind$$, round),
       $$select queen.log_retention_cut_v1(id, 'infinity', null, 2) from sources where random() < 0.3$$
from generate_series(1, pg_temp.sized(5, 40)) as round \gexec
\o
select is((array_agg(difference order by round) filter (where difference is not null))[1], null, kind || ': both cuts leave the same rows') from rounds group by kind;
select cmp_ok(sum(cut), '>=', 10::bigint, kind || ': many partitions were plain') from rounds group by kind;
select cmp_ok(sum(with_copies), '>=', 1::bigint, kind || ': some of them had copies') from rounds group by kind;

select finish();
