-- What the removal or the seek of a group skips and redelivers in a large queue, where some cursors are not made.
begin;
\ir ../helpers.psql
select no_plan();
select pg_temp.hurry();

create function pg_temp.push_all(p_id text, p_partitions int) returns void language sql as $$
    select from (select array_agg('big'::text), array_agg('p' || n), array_agg(1), array_agg(pg_temp.hash(p_id)),
                        array_agg(p_id::bytea)
                 from generate_series(1, p_partitions) as n) as a (q, p, n, h, b),
                queen.log_push_multi_v1(queen.segments_by_name_v1(a.q, a.p, a.n, a.h), a.b, null, false) $$;
create function pg_temp.predicted(p_group text, p_metadata boolean) returns text language sql as $$
    select concat_ws(' ', g ->> 'skippedIfRemoved', g ->> 'redeliveredIfRemoved', g ->> 'removalExact')
    from queen.why_queue_v1('big', '', '', 0, 0, p_metadata, p_by_cause => false, p_cause => '') as w, json_array_elements(w.entry::json -> 'groups') as g
    where g ->> 'name' = p_group $$;
create function pg_temp.remove(p_group text, p_metadata boolean, p_small int default 250) returns text language sql as $$
    select skipped || ' ' || redelivered from queen.group_delete_v3(p_group, 'big', p_metadata, true, p_small) $$;

-- 600 partitions have a message from before the groups subscribed, and 100 of them one from after.
select pg_temp.push_all('old', 600);
select pg_temp.upkeep();
select pg_temp.pop('big', 'w', p_group => g, p_mode => 'new') from unnest('{moved,kept,gone,back}'::text[]) as g;
select pg_temp.upkeep();
select pg_temp.push_all('new', 100);
select pg_temp.pop('big', 'w', 100, 30, g, p_auto => true) from unnest('{moved,kept,gone,back}'::text[]) as g \g /dev/null
select pg_temp.upkeep();
select cmp_ok((select count(*) from queen.log_consumers where consumer_group = 'moved'), '<', 600::bigint, 'some cursors are not made');

select is(pg_temp.predicted('gone', true), '70 0 true', 'a group in mode new would skip its backlog');
select matches(pg_temp.predicted('kept', false), '^0 [3-9]\d false$', 'beyond 500 resting partitions with older messages, why gives an upper bound');
select is(pg_temp.remove('gone', true), '70 0', 'a removal from a large queue reports the same');
select is(pg_temp.remove('kept', false, 600), '0 30', 'one from a small queue is exact where why is not');
update queen.consumer_groups_metadata set subscription_timestamp = 'epoch', epoch = null where consumer_group = 'back';
select is(pg_temp.predicted('back', false), '0 630 true', 'an earlier subscription also moves the cursors that are not made');
select is(pg_temp.remove('back', false), '0 630', 'also in the removal');

select is(queen.group_seek_preview_v1('moved', 'big', '', 'epoch', p_offset => null)::json ->> 'redelivered', '630', 'the preview of a seek counts cursors that are not made');
select is(queen.group_seek_v2('moved', 'big', null, false, '1970-01-01Z', p_ids => '', p_offset => null)::text, '(600,0,630)', 'and so does the seek');
select is(queen.group_seek_preview_v1('unknown', 'big', '', 'epoch', p_offset => null)::json ->> 'redelivered', '0', 'a new group has consumed nothing');

update queen.log_consumers set committed = 99 where consumer_group = 'moved' and partition_id = pg_temp.pid('big', 'p1');
select is(queen.group_seek_v2('moved', 'big', 'p1', false, '1970-01-01Z', p_ids => '', p_offset => null)::text, '(1,0,2)', 'a position beyond the end redelivers only what is stored');

select * from finish();
rollback;
