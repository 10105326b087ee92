-- log_ack_completed_v1 against its authority, log_ack_by_hash_v1.
begin;
\ir ../helpers.psql
select no_plan();

-- Acks of one cursor, such as '{a b,c}', in one statement.
create function pg_temp.fuse(p_queue text, p_acks text[], p_worker text default 'w', p_scope text default '')
returns table (ordinal int, released boolean, queue text) language sql as $$
    select f.ordinal, f.released, f.queue
    from (select array_agg(pg_temp.pid(p_queue)) as pids, array_agg('g'::text) as groups, array_agg(p_worker) as workers,
                 array_agg((select string_agg(pg_temp.hash(i), '') from string_to_table(a, ' ') as i)) as hashes,
                 array_agg(p_scope) as scopes
          from unnest(p_acks) as a) as u,
         queen.log_ack_completed_v1(u.pids, u.groups, u.workers, u.hashes, u.scopes) as f
    order by 1 $$;

-- One ack with consecutive offsets up to p_end: whether it advances.
create function pg_temp.fuse_at(p_queue text, p_ids text[], p_end bigint) returns boolean language sql as $$
    select count(*) = 1
    from queen.log_ack_completed_v1(array[pg_temp.pid(p_queue)], '{g}', '{w}', array[(select string_agg(pg_temp.hash(i), '') from unnest(p_ids) as i)],
                                    '{""}', array[p_end]) $$;

select pg_temp.push('placed', 'p', '{a,b,c,d,e,f}'), pg_temp.pop('placed', 'w', 6) \g /dev/null
select ok(not pg_temp.fuse_at('placed', '{a}', 1), 'another offset than that of its id');
select ok(pg_temp.fuse_at('placed', '{a}', 0), 'the offset of its id');
select ok(not pg_temp.fuse_at('placed', '{b,c,e}', 4), 'other offsets before the last');
select ok(not pg_temp.fuse_at('placed', '{c,b,d}', 3), 'the offsets of its ids, exchanged');
select ok(not pg_temp.fuse_at('placed', '{b,c,d}', 4), 'the offsets of the next messages');
select ok(pg_temp.fuse_at('placed', '{b,c,d}', 3), 'the offsets of its ids');

select pg_temp.push('whole', 'p', '{a,b,c}'), pg_temp.push('whole', 'p', '{d,e,f,g}'), pg_temp.pop('whole', 'w', 6) \g /dev/null
select ok(not pg_temp.fuse_at('whole', '{a,x,c}', 2), 'an unknown id between two known ones');
select ok(not pg_temp.fuse_at('whole', '{a,b,c,d,e,f,g}', 6), 'the next messages, and one beyond the batch');
select ok(pg_temp.fuse_at('whole', '{a,b,c,d,e,f}', 5), 'the whole batch');

select pg_temp.push('q', 'p', '{a,b,c}'), pg_temp.push('q', 'p', '{d,e,f,g}'), pg_temp.pop('q', 'w', 6) \g /dev/null
select is_empty($$select pg_temp.fuse('q', '{a}', 'other')$$, 'another lease');
select is_empty($$select pg_temp.fuse('q', '{a}', 'w', gen_random_uuid()::text)$$, 'another tenant');
select is_empty($$select pg_temp.fuse('q', '{a}', 'w', queen.tenant_default_v1() || '["x"]')$$, 'outside the queues claim');
select is_empty($$select pg_temp.fuse('q', '{g,a g,ghost,a ghost}')$$, 'beyond the batch, or unknown');
select is(pg_temp.rows($$select * from pg_temp.fuse('q', '{a,a}', 'w', queen.tenant_default_v1() || '["q"]')$$), '(1,f,)',
          'within the scope; the repeat is left over');
select is(pg_temp.rows($$select * from pg_temp.fuse('q', '{a,d b,c,f}')$$), '(2,f,q) (4,t,q)', 'acks that move forward advance');
select is(pg_temp.ack('q', 'w', 'f:completed'), 'done released repeat', 'the authority recognises a repeat');
select pg_temp.pop('q', 'w') \g /dev/null
update queen.log_consumers set lease_conflated = true;
select is_empty($$select pg_temp.fuse('q', '{g}')$$, 'a conflated lease');
update queen.log_consumers set lease_conflated = false;
select pg_temp.expire('q') \g /dev/null
select is_empty($$select pg_temp.fuse('q', '{g}')$$, 'an expired lease');

-- Group g takes the fused path; group twin gives the same acks to the authority. Ids recur within a batch.
create function pg_temp.compare(p_rounds int) returns int language plpgsql as $$
declare
    v_acks text[];
    v_fused record;
    v_answer text;
    v_size int;
    v_advanced int := 0;
begin
    perform setseed(0.17), pg_temp.configure('r', '{"dedupWindowSeconds":0}');
    for i in 1 .. p_rounds loop
        perform pg_temp.push('r', 'p', array(select floor(random() * 9)::text from generate_series(0, floor(random() * 6)::int)));
        v_size := 1 + floor(random() * 15);
        perform pg_temp.pop('r', 'w', v_size), pg_temp.pop('r', 'w', v_size, 1, 'twin');
        v_acks := array(select (select string_agg(distinct floor(random() * 9)::text, ' ') from generate_series(0, (i + n) % 3))
                        from generate_series(0, i % 7) as n);
        for v_fused in select * from pg_temp.fuse('r', v_acks) loop
            v_answer := pg_temp.ack('r', 'w', regexp_replace(v_acks[v_fused.ordinal], '\d', '\&:completed', 'g'), 'twin');
            assert v_answer ~ ('^done ' || case when v_fused.released then 'released ' else '' end || 'acked=\d+$'), v_answer;
            v_advanced := v_advanced + 1;
        end loop;
        assert (select count(distinct (select jsonb_object_agg(key, case when key like '%\_at' then to_jsonb(value = 'null') else value end)
                                       from jsonb_each(to_jsonb(c) - '{consumer_group,generation,epoch,last_change}'::text[])))
                from queen.log_consumers c where c.partition_id = pg_temp.pid('r')) = 1, 'the cursors differ in round ' || i;
    end loop;
    return v_advanced;
end $$;
select cmp_ok(pg_temp.compare(pg_temp.sized(128, 320)), '>', pg_temp.sized(24, 60), 'random acks get the same answers and leave the same cursor row');

select * from finish();
rollback;
