-- Unique keys and cancels read only the timer with their id, whatever the table held when they were planned.
\ir ../helpers.psql
select no_plan();
select pg_temp.configure('q', '{"profile": "jobs"}');

create function pg_temp.delay(p_count int) returns void language sql as $$
    select count(*)
    from generate_series(1, p_count) as n,
         queen.log_timers_apply_v1('{push}', '{q}', array[n::text], '{Default}', '{3600000000}', array[n::text::bytea],
                                   array[md5(n::text)::uuid], array[pg_temp.hash(n::text)], '{x}', null) $$;
create function pg_temp.rows_read() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_fetched(oid)) from pg_class where relname like 'log_timers%' $$;

-- The calls that read more than a few rows among so many timers. The settings are those of their entry points.
create function pg_temp.costly(p_count int) returns text[] language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan as $$
declare
    c_id constant text := p_count;
    v_call text;
    v_before numeric;
    v_right boolean;
    v_costly text[] := '{}';
begin
    perform pg_temp.delay(p_count);
    insert into queen.job_keys
    values (c_id::bytea, 'q', pg_temp.hash(c_id), c_id::bytea, md5(c_id)::uuid, now(), now() + '1 hour', now());
    foreach v_call in array array[
        $q$job_keys_merge_v1('{q}', array[$1], array[$2], array[$3]) is not null$q$,
        $q$job_key_state_v1(k, k.due_at) = 'waiting' from queen.job_keys k where k.digest = $1::bytea$q$,
        $q$job_keys_hold_v1(array[k.digest], array[$3]) from queen.job_keys k where k.digest = $1::bytea$q$,
        $q$job_created_at_v1(queen.job_group_v1(q.id, null), '', '', $2, '', now())::text like '(timer,%' from queen.queues q$q$]
    loop
        v_before := pg_temp.rows_read();
        execute 'select queen.' || v_call into v_right using c_id, pg_temp.hash(c_id), md5(c_id)::uuid;
        assert v_right, v_call;
        if pg_temp.rows_read() - v_before > 8 then
            v_costly := v_costly || split_part(v_call, '(', 1);
        end if;
    end loop;
    return v_costly;
end $$;

-- After 300 timers have left, the planner would prefer an index of which only the queue matches.
select 'truncate queen.log_timers, queen.job_keys',
       format('do $$ begin perform pg_temp.delay(%s); end $$', timers), 'delete from queen.log_timers', upkeep,
       format('select is(pg_temp.costly(n), %L, n || %L) from unnest(array[1, 29]) as n',
              '{}', format(' timers, planned after %s had left and %s', timers, upkeep))
from unnest('{0,300}'::int[]) as timers,
     unnest('{discard plans,vacuum queen.log_timers,analyze queen.log_timers}'::text[]) as upkeep \gexec

select * from finish();
