-- log_pop_one_v1 and log_pop_batch_v1 against their authority, log_pop_serve_v1.
begin;
\ir ../helpers.psql
select no_plan();

-- Claims a batch of each partition for the group named like the function or the one it stands for. Partition a is named twice.
create function pg_temp.claim(p_function text, p_size int, p_queue text default 'q') returns text language sql as $$
    select pg_temp.rows(format($q$select * from queen.%I('{1,2,3}', %L, %L, %L, '{0,77,0}', '{w,w,w}', '{f,f,f}', %L) order by 1, 9$q$,
        case when p_function = 'log_pop_one_v1' and p_size > 1 then 'log_pop_batch_v1' else p_function end,
        array[pg_temp.pid('q', 'a'), pg_temp.pid('q', 'b'), pg_temp.pid('q', 'a')],
        array_fill(p_function, '{3}'), array_fill(p_size, '{3}'), array_fill(p_queue, '{3}'))) $$;

create function pg_temp.compare(p_rounds int) returns int language plpgsql as $$
declare
    c_groups constant text[] := '{log_pop_one_v1,log_pop_serve_v1}';
    c_options constant text[] := '{delayedProcessing,windowBuffer,minPopWaitTime,maxDeliveries}';
    v_answer text;
    v_chance float;
    v_size int;
    v_served int := 0;
begin
    perform setseed(0.3), pg_temp.configure('q', '{}');
    perform pg_temp.pop('q', 'w', 1, 1, g) from unnest(c_groups) as g;
    for i in 1 .. p_rounds loop
        perform pg_temp.configure('q', (select jsonb_object_agg(o, case when random() < 0.08 then 900 else 0 end) from unnest(c_options) as o));
        perform pg_temp.push('q', p, array[i || 'x', i || 'y']) from unnest('{a,b}'::text[]) as p where i = 1 or random() < 0.5;
        v_size := greatest(floor(random() * 5), 1);
        assert pg_temp.claim(c_groups[1], v_size, 'another queue') is null;
        v_answer := pg_temp.claim(c_groups[1], v_size);
        assert v_answer is not distinct from pg_temp.claim(c_groups[2], v_size), 'the answers differ in round ' || i;
        assert (select count(distinct (select jsonb_object_agg(key, case when key like '%\_at' then to_jsonb(value = 'null') else value end)
                                       from jsonb_each((to_jsonb(c) - '{consumer_group,last_change}'::text[]) #- '{consumption,at}')))
                from queen.log_consumers c) = 2, 'the cursors differ in round ' || i;
        v_served := v_served + (v_answer is not null)::int;
        v_chance := random();
        if v_chance < 0.15 then
            perform pg_temp.expire('q', g) from unnest(c_groups) as g;
        elsif v_chance < 0.9 then
            perform queen.log_ack_by_hash_v1(c.partition_id, c.consumer_group, 'w', array[t.hash],
                                             array[case when v_chance < 0.3 then 'retry' else 'completed' end])
            from queen.log_consumers c, queen.log_txns_between_v1(c.partition_id, c.batch_end, c.batch_end) as t;
        end if;
    end loop;
    return v_served;
end $$;
select cmp_ok(pg_temp.compare(pg_temp.sized(60, 120)), '>', pg_temp.sized(20, 40), 'random claims get the same rows and leave the same cursors');

select pg_temp.push('plain', 'p', '{a,b}'), pg_temp.push('plain', 'p', '{c,d}'), pg_temp.pop('plain', 'w', 1), pg_temp.ack('plain', 'w', 'a:completed') \g /dev/null
set local track_functions = 'all';
select is((select string_agg(pg_temp.served(blob, start_idx, take), ' ' order by base_offset)
           from queen.log_pop_batch_v1('{1}', array[pg_temp.pid('plain')], '{g}', '{2}', '{0}', '{w}', '{f}', '{plain}')),
          'b c', 'a batch spans segments');
select pg_temp.ack('plain', 'w', 'c:completed') \g /dev/null
select is((select pg_temp.served(blob, start_idx, take)
           from queen.log_pop_one_v1('{1}', array[pg_temp.pid('plain')], '{g}', '{1}', '{0}', '{w}', '{f}', '{plain}')), 'd', 'a single message');
select is((select string_agg(funcname, ' ' order by funcname) from pg_stat_xact_user_functions where funcname ~ '^log_p(op|lain)_'),
          'log_pop_batch_v1 log_pop_one_v1', 'a first delivery does not need the authority');

select pg_temp.push('single', 'p', '{a,b,c,d}'), pg_temp.pop('single', 'w', 3) \g /dev/null
select queen.transaction_isolate_v1(pg_temp.pid('single'), 'g'), pg_temp.ack('single', 'w', 'a:dlq') \g /dev/null
select pg_temp.file('single', 'w', 0) \g /dev/null
select is((select pg_temp.served(blob, start_idx, take)
           from queen.log_pop_batch_v1('{1}', array[pg_temp.pid('single')], '{g}', '{9}', '{0}', '{w}', '{f}', '{single}')),
          'b', 'a batch that a transaction has isolated goes on singly behind a dead letter');

select * from finish();
rollback;
