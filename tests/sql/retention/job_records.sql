-- The entries of jobs whose messages are gone: how they are found, and what their purge costs.
\ir ../sessions.psql
select no_plan();

create function pg_temp.grp(p_queue text) returns queen.log_groups language sql as $$
    select queen.job_group_v1(id, 'g') from queen.queues where name = p_queue $$;
create function pg_temp.entries(p_queue text) returns bigint language sql as $$
    select count(*) from queen.job_attempts where group_id = (pg_temp.grp(p_queue)).id $$;

-- A queue whose jobs have just been completed, and whose messages are deleted.
create function pg_temp.fill(p_queue text, p_count int) returns void language plpgsql as $$
begin
    perform pg_temp.configure(p_queue, '{"profile": "jobs", "dedupWindowSeconds": 0}');
    for n in 0 .. p_count / 500 - 1 loop
        perform pg_temp.push(p_queue, queen.job_partition_name_v1(), array(select 'j' || 500 * n + i from generate_series(0, 499) as i));
        perform pg_temp.pop(p_queue, p_queue, 500, 500);
        perform from queen.job_ack_v1(pg_temp.pid(p_queue, queen.job_partition_name_v1()), 'g', p_queue,
                                      array(select generate_series(500 * n, 500 * n + 499)::bigint), null, array_fill('completed'::text, '{500}'), null, null);
    end loop;
    perform queen.log_retention_cut_v1(pg_temp.pid(p_queue, queen.job_partition_name_v1()), null, 'infinity', 1000);
end $$;
create function pg_temp.outdate(p_queue text, p_from bigint, p_upto bigint) returns void language sql as $$
    update queen.job_attempts set ended_at = ended_at - interval '8 days'
    where group_id = (pg_temp.grp(p_queue)).id and "offset" between p_from and p_upto $$;

-- Rows that a step of the keeper reads.
create function pg_temp.step() returns numeric language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
begin
    execute c_read into v_before;
    perform queen.jobs_purge_v1(1000);
    execute c_read into v_after;
    return v_after - v_before;
end $$;

select pg_temp.fill('small', 500) \g /dev/null
vacuum queen.job_attempts, queen.log_jobs;
select pg_temp.step() as small \gset
select is(pg_temp.entries('small'), 500::bigint, 'the entries outlive their messages');

create function pg_temp.find(p_id text) returns text language sql as $$
    select status::json ->> 'state'
    from queen.job_get_v1((pg_temp.grp('small')).queue_id, 'g', p_id::bytea, p_id, pg_temp.hash(p_id), '', null, null, p_scanned => false)
$$;
select is(pg_temp.find('j7'), 'completed', 'a look-up finds the record');

update queen.job_attempts set created_at = null where "offset" = 8;
select is(pg_temp.find('j8'), null, 'an entry of 0.6.0 has no push time, and goes with its message');

select queen.queue_clear_v2('small', '', '', null, p_small => 0, p_counts => true) \g /dev/null
select is(pg_temp.find('j7'), null, 'the clear of a large queue ends the records');
select queen.jobs_purge_v1(1000) from generate_series(1, 2) \g /dev/null
select is(pg_temp.entries('small'), 0::bigint, 'and they are deleted');

select pg_temp.fill('large', 5000) \g /dev/null
vacuum queen.job_attempts, queen.log_jobs;
select pg_temp.step() as large \gset
select diag(format('a step reads %s rows beside 500 kept entries, and %s beside 5,000', :small, :large));
select cmp_ok(:large::numeric, '<=', 1.2 * :small + 30, 'a step reads as much beside ten times the kept entries');

select pg_temp.fill('other', 500), pg_temp.outdate('other', 0, 499), pg_temp.outdate('large', 0, 9), pg_temp.outdate('large', 4990, 4999) \g /dev/null
select is(queen.jobs_purge_v1(1000), 500::bigint, 'the kept entries of one group do not hold up another');
select queen.jobs_purge_v1(1000) from generate_series(1, 51) \g /dev/null
select is(pg_temp.entries('large'), 4980::bigint, 'the steps reach the end, and then begin again');

-- Nine more groups with one kept job each.
select pg_temp.fill('idle' || n, 500), pg_temp.outdate('idle' || n, 1, 499) from generate_series(1, 9) as n \g /dev/null
select queen.jobs_purge_v1(10000), pg_temp.outdate('large', 4980, 4989) \g /dev/null
delete from queen.system_state where key = 'job_attempts_walk';
select queen.jobs_purge_v1(10000) from generate_series(1, 6) \g /dev/null
select is(pg_temp.entries('large'), 4970::bigint, 'a long round gets the shares that other groups do not use');

select pg_temp.outdate('large', 0, 4999) \g /dev/null
select cmp_ok(queen.jobs_purge_v1(1000), '=', 1000::bigint, 'a step deletes no more than it may');

select * from finish();
