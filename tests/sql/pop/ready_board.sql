-- What the ready board of a host asks and claims: log_pop_ready_v1, and log_pop_serve_v1 for named partitions.
begin;
\ir ../helpers.psql
select no_plan();

-- A claim of a named partition: 'p:a,b' with '...' when more is left, or 'nothing'.
create function pg_temp.serve(p_queue text, p_partition text, p_worker text, p_budget int default 100, p_group text default 'g',
                              p_auto boolean default false, p_as text default null) returns text language sql as $$
    select coalesce(string_agg(s.partition || ':' || pg_temp.served(s.blob, s.start_idx, s.take), ' ' order by s.base_offset)
                    || case when bool_or(s.more) then '...' else '' end, 'nothing')
    from queen.log_pop_serve_v1('{1}', array[pg_temp.pid(p_queue, p_partition)], array[p_group], array[p_budget], '{0}',
                                array[p_worker], array[p_auto], array[coalesce(p_as, p_queue)]) as s $$;
-- What the board is told: 'x y, next <ms>', the partitions by name.
create function pg_temp.ready(p_queue text, p_group text default 'g', p_limit int default 10) returns text language sql as $$
    select coalesce((select string_agg(p.name, ' ' order by i.ord) from unnest(r.ready) with ordinality as i (id, ord)
                     join queen.log_partitions p on p.id = i.id), case when r.ready is null then 'closed' else 'none' end)
           || coalesce(', next ' || r.next_ms, '')
    from queen.log_pop_ready_v1(array[p_queue], array[p_group], p_limit, p_after => null) as r $$;

-- Claims
select pg_temp.push('q', 'p', '{a,b,c}'), pg_temp.push('q', 'p', '{d}');
select is(pg_temp.serve('q', 'p', 'w'), 'nothing', 'a group that is not registered has no cursor there');
select is(pg_temp.pop('q', 'w0', 1, 1, 'g', 'nowhere'), 'nothing', 'registered');
select is(pg_temp.serve('q', 'p', 'w1', 2), 'p:a,b...', 'part of a segment');
select is(pg_temp.cursor('q'), 'committed -1 leased to 1 by w1 attempts 1', 'leased');
select is(pg_temp.serve('q', 'p', 'w2'), 'nothing', 'a live lease');
select is(pg_temp.cursor('q'), 'committed -1 leased to 1 by w1 attempts 1', 'stays as it is');
select pg_temp.expire('q');
select is(pg_temp.serve('q', 'p', 'w3', 3), 'p:a,b,c...', 'after expiry');
select is(pg_temp.cursor('q'), 'committed -1 leased to 2 by w3 attempts 2', 'the second attempt');
select is(pg_temp.ack('q', 'w3', 'a:completed b:completed c:completed'), 'done released acked=3', 'acked');
select is(pg_temp.serve('q', 'p', 'w4', 100, 'g', false, 'other'), 'nothing', 'the partition is another queue''s');
select is(pg_temp.serve('q', 'p', 'w4'), 'p:d', 'the rest, and no more');
select is(pg_temp.ack('q', 'w4', 'd:completed'), 'done released acked=1', 'acked');
select is(pg_temp.serve('q', 'p', 'w5'), 'nothing', 'nothing pending');
select pg_temp.push('q', 'p', '{e,f}');
select is(pg_temp.serve('q', 'p', 'w6', 1, 'g', true), 'p:e...', 'autoAck');
select is(pg_temp.cursor('q'), 'committed 4', 'commits at delivery');

select pg_temp.push('two', x, array[x || 1, x || 2, x || 3]) from unnest('{x,y,z}'::text[]) x;
select is(pg_temp.pop('two', 'w0', 1, 1, 'g', 'nowhere'), 'nothing', 'registered');
select is(pg_temp.rows(format($$select claim, partition, take, batch_end, more from queen.log_pop_serve_v1('{1,1,2,1}', array[%L,%L,%L,%L]::uuid[], '{g,g,g,g}',
    '{4,9}', '{0,0}', '{w1,w2}', '{f,f}', '{two,two}') order by claim, rank$$, pg_temp.pid('two', 'x'), pg_temp.pid('two', 'y'), pg_temp.pid('two', 'z'), pg_temp.pid('two', 'z'))),
    '(1,x,3,2,f) (1,y,1,0,t) (2,z,3,2,f)', 'a budget over several partitions; a row named twice is served once');
select is(pg_temp.rows($$select p.name, c.worker_id from queen.log_consumers c join queen.log_partitions p on p.id = c.partition_id
    where p.queue_id = (select id from queen.queues where name = 'two') order by 1$$), '(x,w1) (y,w1) (z,w2)', 'each leased to its claim');

-- Rules that came after the board had asked
select pg_temp.push('rules', 'p', '{a}'), pg_temp.pop('rules', 'w0', 1, 1, 'g', 'nowhere');
select pg_temp.configure('rules', '{"minPopWaitTime": 5000}');
select is(pg_temp.serve('rules', 'p', 'w'), 'nothing', 'minPopWaitTime: not by name');
select pg_temp.configure('rules', '{"minPopWaitTime": 0, "delayedProcessing": 5}');
select is(pg_temp.serve('rules', 'p', 'w'), 'nothing', 'delayedProcessing');
select pg_temp.configure('rules', '{"delayedProcessing": 0, "windowBuffer": 5}');
select is(pg_temp.serve('rules', 'p', 'w'), 'nothing', 'windowBuffer');
select pg_temp.configure('rules', '{"windowBuffer": 0}');
update queen.consumer_groups_metadata set conflation = true where consumer_group = 'g' and queue_id = (select id from queen.queues where name = 'rules');
select is(pg_temp.serve('rules', 'p', 'w'), 'nothing', 'conflation');
update queen.consumer_groups_metadata set conflation = false where consumer_group = 'g' and queue_id = (select id from queen.queues where name = 'rules');
select is(pg_temp.serve('rules', 'p', 'w'), 'p:a', 'none of them');

-- A push that leases what it stores: 'queued 4', and what a claim would have answered.
create function pg_temp.push_lease(p_queue text, p_ids text[], p_worker text, p_budget int default 100,
                                   p_group text default 'g', p_behind int default 0) returns text language sql as $$
    select coalesce((select 'queued ' || l.base_offset || coalesce(', ' || l.queue || '/' || l.partition || ':' || pg_temp.served(l.blob, l.start_idx, l.take)
                                                                   || case when l.more then '...' else '' end || ' for ' || l.lease_seconds
                                                                   || ' s, attempt ' || l.attempt || ', to ' || l.batch_end, '')
                     from queen.log_partitions p, queen.log_push_lease_v1(pg_temp.with_vouch(queen.segments_by_id_v1(array[p.id], array[cardinality(p_ids)],
                         array[(select string_agg(pg_temp.hash(i), ''::bytea) from unnest(p_ids) i)]),
                         array[0::bigint], array[p.last_offset - p_behind], array[p.last_created_at], array[now()]), array[array_to_string(p_ids, ',')::bytea], null,
                         array[p_group], array[p_budget], '{0}', array[p_worker]) as l
                     where p.id = pg_temp.pid(p_queue)), 'refused') $$;
select pg_temp.push('h', 'p', '{a}');
select pg_temp.configure('h', '{"leaseTime": 77}');
select is(pg_temp.push_lease('h', '{b}', 'w0'), 'queued 1', 'the group has no cursor');
select is(pg_temp.pop('h', 'w1', 2), 'p:a,b', 'now it has');
select is(pg_temp.push_lease('h', '{c}', 'w2'), 'queued 2', 'somebody holds it');
select is(pg_temp.ack('h', 'w1', 'a:completed b:completed'), 'done released acked=2', 'acked');
select is(pg_temp.push_lease('h', '{d}', 'w2'), 'queued 3', 'an earlier message is left');
select is(pg_temp.pop('h', 'w1', 2, 1, 'g', null, 0, true), 'p:c,d', 'taken');
select is(pg_temp.push_lease('h', '{e,f,g}', 'w2', 2), 'queued 4, h/p:e,f... for 77 s, attempt 1, to 5', 'leased, as much as is wanted');
select is(pg_temp.cursor('h'), 'committed 3 leased to 5 by w2 attempts 1', 'to the call');
select is(pg_temp.ack('h', 'w2', 'e:completed f:completed'), 'done released acked=2', 'which acks');
select is(pg_temp.serve('h', 'p', 'w1'), 'p:g', 'the rest is for the next claim');
select pg_temp.expire('h');
select is(pg_temp.push_lease('h', '{h}', 'w2'), 'queued 7', 'a lease that has ended is for the next claim too');
select is(pg_temp.pop('h', 'w1', 9, 1, 'g', null, 0, true), 'p:g,h', 'taken');
select is(pg_temp.push_lease('h', '{j}', 'w2', 9, 'other'), 'queued 8', 'another group');
select is(pg_temp.push_lease('h', '{k}', 'w2', 9, null), 'queued 9', 'nobody waits');
select is(pg_temp.pop('h', 'w1', 9, 1, 'g', null, 0, true), 'p:j,k', 'taken');
select is(pg_temp.push_lease('h', '{l}', 'w2', 9, 'g', 1), 'refused', 'what is not stored is not leased');
create function pg_temp.ruled(p_options jsonb) returns text language sql as $$
    select pg_temp.configure('h', p_options); select pg_temp.push_lease('h', '{m}', 'w2', 9) $$;
select is(pg_temp.ruled('{"minPopWaitTime": 5000}'), 'queued 10', 'minPopWaitTime');
update queen.log_consumers set committed = 10 where partition_id = pg_temp.pid('h');
select is(pg_temp.ruled('{"minPopWaitTime": 0, "delayedProcessing": 5}'), 'queued 11', 'delayedProcessing');
update queen.log_consumers set committed = 11 where partition_id = pg_temp.pid('h');
select is(pg_temp.ruled('{"delayedProcessing": 0, "windowBuffer": 5}'), 'queued 12', 'windowBuffer');
update queen.log_consumers set committed = 12 where partition_id = pg_temp.pid('h');
update queen.consumer_groups_metadata set conflation = true where consumer_group = 'g' and queue_id = (select id from queen.queues where name = 'h');
select is(pg_temp.ruled('{"windowBuffer": 0}'), 'queued 13', 'conflation');
update queen.consumer_groups_metadata set conflation = false where consumer_group = 'g' and queue_id = (select id from queen.queues where name = 'h');
update queen.log_consumers set committed = 13 where partition_id = pg_temp.pid('h');
select is(pg_temp.ruled('{}'), 'queued 14, h/p:m for 77 s, attempt 1, to 14', 'none of them');

-- What is ready
select is(pg_temp.ready('r'), 'closed, next 0', 'no such queue: the first claim is for SQL');
select pg_temp.push('r', x, array[x || 1]) from unnest('{x,y,z}'::text[]) x;
select is(pg_temp.ready('r'), 'closed, next 0', 'nor is the group registered');
select is(pg_temp.pop('r', 'w0', 1, 1, 'g', 'nowhere'), 'nothing', 'registered');
select pg_temp.age('r', 'z', interval '3 minutes'), pg_temp.age('r', 'x', interval '2 minutes'), pg_temp.age('r', 'y', interval '1 minute');
select is(pg_temp.ready('r'), 'z x y', 'the oldest first, and nothing else will come by itself');
select is(pg_temp.ready('r', 'g', 2), 'z x, next 0', 'more than were asked for');
select is(pg_temp.ready('r', 'g', 3), 'z x y', 'just as many');
select is(pg_temp.pop('r', 'w1', 1, 1, 'g', 'x', 30), 'x:x1', 'one is leased');
select matches(pg_temp.ready('r'), '^z y, next (29\d\d\d|30000)$', 'its lease will end');
select is(pg_temp.pop('r', 'w1', 10, 3, 'g', null, 40), 'z:z1 y:y1', 'all are');
select matches(pg_temp.ready('r'), '^none, next (29\d\d\d|30000)$', 'the first end');
select pg_temp.ack('r', 'w1', x || '1:completed', 'g', x) from unnest('{x,y,z}'::text[]) x;
select is(pg_temp.ready('r'), 'none', 'nothing is pending');
select pg_temp.push('r', 'x', '{x2}');
delete from queen.log_consumers where partition_id = pg_temp.pid('r', 'x');
select is(pg_temp.ready('r'), 'none, next 0', 'a missing cursor row is made again');
select is(pg_temp.ready('r'), 'x', 'and counts');
select is(pg_temp.rows($$select ordinal, cardinality(ready), next_ms from queen.log_pop_ready_v1('{r,nobody,q,r}', '{g,g,g,h}', 10, p_after => null) order by 1$$),
          '(1,1,) (2,,0) (3,1,) (4,,0)', 'a row for each pair');

-- A large queue in parts, in the order of listing: 'b a | c d | e' for parts of two.
create function pg_temp.parts(p_queue text, p_limit int) returns text language plpgsql as $$
declare v_after timestamptz := '-infinity'; v_text text := ''; v_part record;
begin
    for i in 1 .. 10 loop
        select r.reached, (select string_agg(p.name, ' ' order by x.ord) from unnest(r.ready) with ordinality as x (id, ord)
                           join queen.log_partitions p on p.id = x.id) as names
        into v_part from queen.log_pop_ready_v1(array[p_queue], '{g}', p_limit, array[v_after]) as r;
        v_text := v_text || coalesce(v_part.names, 'none');
        exit when v_part.reached is null;
        v_text := v_text || ' | ';
        v_after := v_part.reached;
    end loop;
    return v_text;
end $$;
select is(pg_temp.pop('parts', 'w0', 1, 1, 'g', 'nowhere'), 'nothing', 'registered');
select pg_temp.push('parts', x, array[x || 1]) from unnest('{a,b,c,d,e}'::text[]) x;
select pg_temp.age('parts', x, 10 * (6 - ord) * interval '1 minute') from unnest('{a,b,c,d,e}'::text[]) with ordinality as u (x, ord);
update queen.log_segments set created_at = created_at - interval '5 hours' where partition_id = pg_temp.pid('parts', 'b');
select is(pg_temp.parts('parts', 2), 'b a | c d | e', 'each part with its oldest first');
select is(pg_temp.parts('parts', 5), 'b a c d e | none', 'whether something is behind a full part shows the next');
select is(pg_temp.parts('parts', 6), 'b a c d e', 'all in one');
select is(pg_temp.pop('parts', 'w1', 1, 1, 'g', 'd'), 'd:d1', 'one is leased');
select is(pg_temp.parts('parts', 2), 'b a | c | e', 'and not named');

create function pg_temp.closed(p_options jsonb) returns text language sql as $$
    select pg_temp.configure('c', p_options); select pg_temp.ready('c') $$;
select pg_temp.push('c', 'p', '{a}'), pg_temp.pop('c', 'w0', 1, 1, 'g', 'nowhere');
select is(pg_temp.closed('{}'), 'p', 'no rules');
select is(pg_temp.closed('{"delayedProcessing": 1}'), 'closed', 'delayedProcessing is for SQL');
select is(pg_temp.closed('{"delayedProcessing": 0, "windowBuffer": 1}'), 'closed', 'windowBuffer');
select is(pg_temp.closed('{"windowBuffer": 0, "minPopWaitTime": 1}'), 'closed', 'minPopWaitTime');
select is(pg_temp.closed('{"minPopWaitTime": 0}'), 'p', 'no rules again');
update queen.consumer_groups_metadata set conflation = true where consumer_group = 'g' and queue_id = (select id from queen.queues where name = 'c');
select is(pg_temp.ready('c'), 'closed', 'conflation');

-- What nobody was given
select pg_temp.push('back', 'p', '{a,b}'), pg_temp.push('back', 'r', '{c}');
select pg_temp.pop('back', 'w', 9, 2);
select is(queen.log_pop_return_v1(array[pg_temp.pid('back'), pg_temp.pid('back', 'r')], 'g', 'other'), 0::bigint, 'another lease');
select is(queen.log_pop_return_v1(array[pg_temp.pid('back'), pg_temp.pid('back', 'r')], 'g', 'w'), 2::bigint, 'is taken back');
select is(pg_temp.cursor('back'), 'committed -1', 'as if it had never been');
select pg_temp.pop('back', 'w2', 9, 1, 'g', 'p');
select pg_temp.ack('back', 'w2', 'a:retry');
select pg_temp.pop('back', 'w3', 9, 1, 'g', 'p');
select queen.log_pop_return_v1(array[pg_temp.pid('back')], 'g', 'w3');
select is(pg_temp.cursor('back'), 'committed -1 attempts 1', 'earlier deliveries still count');

select * from finish();
rollback;
