-- kv_put_many_v1 against its authority: the same puts, one at a time.
begin;
create extension if not exists pgtap;
select no_plan();

-- Puts new, live and expired keys. Returns the results and rows, with each version replaced by whether it is right.
create function pg_temp.puts(p_ns text, p_together boolean) returns text language plpgsql as $$
declare
    c_values constant text[] := array['1.50', '"\u0000"', 'null', '{"a": 1}'];
    v_ops jsonb;
    v_results text[];
    v_before bigint;
begin
    select jsonb_agg(e || jsonb_build_object('op', 'put', 'ns', p_ns)) into v_ops
    from jsonb_array_elements('[{"key":"é\"","forever":true,"ttlSeconds":null}, {"key":"live","ttlSeconds":6e1},
                                {"key":"expired","forever":true,"required":true}, {"key":"Z","ttlSeconds":5}]') as e;
    insert into queen.kv values (p_ns, 'live', '0', 1, null, '2020-01-01', '2020-01-01'),
                                (p_ns, 'expired', '0', 1, now(), '2020-01-01', '2020-01-01');
    v_before := nextval('queen.kv_version_seq');
    v_results := case when p_together then queen.kv_apply_v1(v_ops, c_values, null, false)
                      else array(select (queen.kv_apply_v1(jsonb_build_array(v_ops -> i - 1), c_values[i : i], null, false))[1]
                                 from generate_series(1, 4) as i) end;
    return string_agg((regexp_replace(v_results[i], '"version":' || k.version || '(?=[,}])', '"version":V'), k.version > v_before, k.value, k.expires_at,
                       k.created_at, k.updated_at)::text, ' ' order by i)
    from generate_series(1, 4) as i join queen.kv k on k.namespace = p_ns and k.key = v_ops -> i - 1 ->> 'key';
end $$;

select is(pg_temp.puts('a', true), pg_temp.puts('b', false), 'the same results and rows');

-- The trigger stands for a writer that takes a version just before the key is held.
create temp table rival (version bigint);
create function pg_temp.rival() returns trigger language plpgsql as $$
begin
    insert into rival values (nextval('queen.kv_version_seq'));
    return new;
end $$;
create trigger rival before insert on queen.kv for each row when (new.namespace = 'c') execute function pg_temp.rival();
select is(pg_temp.puts('c', true), pg_temp.puts('d', false), 'the same beside another writer');
select cmp_ok((select min(version) from queen.kv where namespace = 'c'), '>', (select max(version) from rival), 'whose versions are older');

select * from finish();
rollback;
