-- Random operations and sweeps. After each, the work list holds all work, and the figures equal a count of every row.
begin;
\ir ../helpers.psql
select no_plan();
select pg_temp.hurry();

create view pg_temp.cursors as
select p.id, c.consumer_group, c.total_consumed, greatest(p.last_offset - greatest(c.committed, p.log_start - 1), 0) as lag,
       c.lease_expires_at > now() as leased
from queen.log_partitions p join queen.log_consumers c on c.partition_id = p.id
where c.epoch >= queen.log_group_id_v1(p.queue_id, c.consumer_group);
create view pg_temp.partitions as
select p.id, p.last_offset - p.log_start + 1 as total, p.last_offset + 1 - coalesce(p.resumed_offset, 0) as pushed,
       coalesce((select max(c.lag) from pg_temp.cursors c where c.id = p.id), p.last_offset - p.log_start + 1) as pending,
       coalesce((select sum(c.total_consumed) from pg_temp.cursors c where c.id = p.id), 0) as consumed,
       (select count(*) from queen.log_dlq d where d.partition_id = p.id) as dead
from queen.log_partitions p;

create function pg_temp.act(p_step int) returns text language plpgsql as $$
declare
    c_partition constant text := 'p' || floor(random() * 6);
    c_group constant text := 'g' || floor(random() * 3);
    c_id constant uuid := pg_temp.pid('q', c_partition);
    c_dice constant int := floor(random() * 100);
    v_cursor queen.log_consumers := (select c from queen.log_cursor_v1(c_id, c_group) as c);
begin
    case
    when c_dice < 14 then perform pg_temp.push('q', c_partition, array['a' || p_step, 'b' || p_step]);
    when c_dice < 22 then perform pg_temp.pop('q', 'w', 3, 2, c_group, p_mode => case c_group when 'g0' then 'all' else 'new' end);
    when c_dice < 40 then perform pg_temp.pop('q', 'w', 99, 9, c_group, p_auto => true);
    when c_dice < 52 then perform queen.log_ack_multi_v1(array[c.partition_id], array[c_group], array[c.batch_end], array['w'], array[2]) from queen.log_consumers c;
    when c_dice < 56 then perform queen.log_dlq_head_v1(c.partition_id, c.consumer_group, 'w', c.committed + 1, null, null, null, 'no') from queen.log_consumers c;
    when c_dice < 58 then delete from queen.log_dlq where partition_id = c_id;
    when c_dice < 61 then perform (queen.group_seek_v2(c_group, 'q', case when random() < 0.5 then c_partition end, random() < 0.5, '1970-01-01Z', p_ids => '', p_offset => null)).cursors;
    when c_dice < 63 and v_cursor.committed >= 0 then
        perform queen.positions_apply_v1(jsonb_build_array(jsonb_build_object('queue', 'q', 'partition', c_partition, 'group', c_group, 'offset', v_cursor.committed)), p_leases => '{}');
    when c_dice < 65 then perform queen.group_delete_v3(c_group, null, random() < 0.7, true, 2); -- as from a large queue
    when c_dice < 67 then perform pg_temp.delete_group(c_group, null, random() < 0.7);
    when c_dice < 70 then perform queen.log_retention_cut_v1(c_id, 'infinity', null, 1);
    when c_dice < 72 then perform (queen.queue_clear_v2('q', case when random() < 0.8 then c_partition else '' end, '', null, p_counts => true)).cleared;
    when c_dice < 74 then perform queen.log_partitions_cleanup_v1(9, -1);
    when c_dice < 85 then perform queen.log_sweep_v1(3, 0);
    else perform pg_temp.upkeep();
    end case;
    return format('step %s, dice %s', p_step, c_dice);
end $$;

create function pg_temp.walk(p_steps int) returns int language plpgsql as $$
declare
    c_queue constant uuid := (select id from queen.queues);
    v_where text;
    v_have text;
    v_want text;
    v_resting int := 0;
begin
    for i in 1 .. p_steps loop
        v_where := pg_temp.act(i);
        assert not exists (select from pg_temp.cursors c join queen.log_groups g using (consumer_group)
                           where (c.lag > 0 or c.leased)
                             and (c.id not in (select partition_id from queen.log_listed_v1(c_queue, g.id))
                                  or c.id not in (select id from queen.log_active_v1(c_queue)))), 'work is not listed: ' || v_where;
        select (partitions, total, pending, dead, consumed, pushed)::text into v_have from queen.queue_load_v1(array[c_queue]);
        select (count(*), sum(total), sum(pending), sum(dead), sum(consumed), sum(pushed))::text into v_want from pg_temp.partitions having count(*) > 0;
        -- Until the cleanup has ended, `consumed` includes removed groups, and `pending` may be too high.
        assert v_have is not distinct from v_want
               or (exists (select from queen.log_walks where group_id = 0)
                   and (select pending from queen.queue_load_v1(array[c_queue])) >= (select sum(pending) from pg_temp.partitions)), format('queue: %s, not %s: %s', v_have, v_want, v_where);

        select string_agg(concat_ws(' ', e ->> 'name', e ->> 'members', e ->> 'partitionsWithLag', e ->> 'totalLag', e ->> 'state' = 'Dead'), ', ')
        into v_have from json_array_elements(queen.groups_list_v2('', '', '', '', 9, 0, false)::json) as e;
        select string_agg(t.line, ', ' order by t.line) into v_want
        from (select concat_ws(' ', consumer_group, count(*), count(*) filter (where lag > 0), sum(lag), max(total_consumed) = 0) as line
              from pg_temp.cursors group by consumer_group) as t;
        -- A group that has consumed stays alive when those partitions are cleaned up.
        assert v_have is not distinct from v_want or v_have like replace(v_want, ' t', ' _'), format('groups: %s, not %s: %s', v_have, v_want, v_where);

        select concat_ws(' ', d ->> 'pending', d ->> 'partitionsPending') into v_have from cast(queen.queue_depth_v1('q', 'g1', 1, 0) as json) as d;
        select concat_ws(' ', coalesce(sum(coalesce(c.lag, p.total)), 0), count(*) filter (where coalesce(c.lag, p.total) > 0)) into v_want
        from pg_temp.partitions p left join pg_temp.cursors c on c.id = p.id and c.consumer_group = 'g1';
        assert v_have = v_want, format('depth: %s, not %s: %s', v_have, v_want, v_where);
        v_resting := v_resting + (exists (select from queen.log_catalog k where k.id not in (select id from queen.log_active_v1(c_queue))))::int;
    end loop;
    return v_resting;
end $$;

select setseed(0.24), pg_temp.configure('q', '{}');
select cmp_ok(pg_temp.walk(pg_temp.sized(120, 700)), '>', pg_temp.sized(34, 200), 'all steps agree, many of them with resting partitions');

select * from finish();
rollback;
