-- Visibility changes and late deletes with handles that no client is given, and what they read.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.apply(p_queue text, p_id uuid, p_worker text) returns text language sql as $$
    select concat_ws(' ', (select 'hidden' from queen.sqs_visibility_v1(p_queue, array[p_id], '{0}', array[p_worker], '{60}')),
                     (select 'deleted' from queen.sqs_delete_late_v1(p_queue, array[p_id], '{0}', array[p_worker], true))) $$;
create function pg_temp.fetched() returns bigint language sql as $$
    select sum(seq_tup_read + coalesce(idx_tup_fetch, 0))::bigint from pg_stat_xact_user_tables where schemaname = 'queen' $$;

-- A queue whose p_count messages are in flight. Returns the partitionId of the one at offset 0.
create function pg_temp.in_flight(p_queue text, p_jobs boolean, p_count int) returns uuid language plpgsql as $$
declare
    c_name constant text := case when p_jobs then queen.job_partition_name_v1() else 'p1' end;
begin
    perform pg_temp.configure(p_queue, jsonb_build_object('leaseScope', case when p_jobs then 'message' else 'partition' end));
    if p_jobs then
        perform pg_temp.push(p_queue, c_name, array(select n::text from generate_series(1, p_count) as n));
    else
        perform pg_temp.push_each(p_queue, array(select 'p' || n from generate_series(1, p_count) as n), 'm');
    end if;
    perform pg_temp.pop(p_queue, p_queue, p_count, p_count, '__QUEUE_MODE__');
    return case when p_jobs then queen.job_id_v1(pg_temp.pid(p_queue, c_name), 0) else pg_temp.pid(p_queue, c_name) end;
end $$;

create function pg_temp.check(p_kind text, p_jobs boolean) returns setof text language plpgsql as $$
declare
    c_id constant uuid := pg_temp.in_flight(p_kind, p_jobs, 2);
    c_many constant uuid := pg_temp.in_flight(p_kind || '.many', p_jobs, 300);
    v_rows bigint[];
begin
    return next is(pg_temp.apply(p_kind || '.many', c_id, p_kind), '', p_kind || ': not through another queue');
    return next is(pg_temp.apply(p_kind, c_id, 'other'), '', p_kind || ': not with another lease');
    perform set_config('queen.scope', gen_random_uuid()::text, true);
    return next is(pg_temp.apply(p_kind, c_id, p_kind), '', p_kind || ': not for another tenant');
    perform set_config('queen.scope', queen.tenant_default_v1() || '["elsewhere"]', true);
    return next is(pg_temp.apply(p_kind, c_id, p_kind), '', p_kind || ': not outside the queues claim');
    perform set_config('queen.scope', '', true);
    v_rows := array[pg_temp.fetched()];
    return next is(pg_temp.apply(p_kind, c_id, p_kind), 'hidden deleted', p_kind || ': its own handle applies');
    v_rows := v_rows || pg_temp.fetched();
    return next is(pg_temp.apply(p_kind || '.many', c_many, p_kind || '.many'), 'hidden deleted', p_kind || ': also among 300');
    return next cmp_ok(pg_temp.fetched() - v_rows[2], '<=', v_rows[2] - v_rows[1] + 20, p_kind || ': which reads no other message');
end $$;

select pg_temp.check('jobs', true);
select pg_temp.check('ordered', false);

select matches(pg_temp.raises($$select queen.pop_queues_v1('{made,missing}', '{g,g}', '{false,true}')$$), '^QP001', 'a claim can require its queue');
select is((select count(*)::int from queen.queues where name in ('made', 'missing')), 0, 'and that creates none');

select * from finish();
rollback;
