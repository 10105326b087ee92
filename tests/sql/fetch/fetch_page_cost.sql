-- A page of a fetch, and the check of its mark, read the same rows however long the partition is.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.rows_read() returns bigint language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid))
    from pg_class where oid in ('queen.log_segments'::regclass, 'queen.log_segments_pkey'::regclass) $$;

-- The segments that an entry returns, and those that it reads.
create function pg_temp.cost(p_queue text, p_offset bigint, p_limit int, p_last bigint, p_ts timestamptz default null)
returns text language plpgsql as $$
declare
    c_before constant bigint := pg_temp.rows_read();
    v_returned bigint;
begin
    select count(blob) into v_returned
    from queen.fetch_v1(array[p_queue], '{p}', array[p_offset], '{999999}', 999999, 10000, null, array[p_limit], array[p_last], array[p_ts]);
    return format('%s of %s', v_returned, pg_temp.rows_read() - c_before);
end $$;

create temp table sizes (queue, segments) as values ('short', 10), ('long', 300);
select pg_temp.push(queue, 'p', array['a' || n, 'b' || n]) from sizes, generate_series(1, segments) as n \g /dev/null

-- One more row finds the first segment, and one more has the mark.
select is(pg_temp.cost(queue, 5, 4, null), '3 of 4', 'a limit in the ' || queue || ' partition') from sizes;
select is(pg_temp.cost(queue, null, null, 3), '2 of 3', 'the last records of the ' || queue || ' partition') from sizes;
select is(pg_temp.cost(queue, 6, 2, null, created_at), '1 of 3', 'a mark in the ' || queue || ' partition')
from sizes join queen.log_segments on partition_id = pg_temp.pid(queue) and base_offset = 4;

select * from finish();
rollback;
