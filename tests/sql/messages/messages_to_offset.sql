-- A list of messages that starts at an offset reads no more of a long partition than of a short one.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.rows_read() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid))
    from pg_class where relnamespace = 'queen'::regnamespace $$;

-- Lists five messages from the middle of a partition with p_segments segments.
create function pg_temp.cost(p_segments int) returns numeric language plpgsql as $$
declare
    v_before numeric;
    v_first bigint;
begin
    perform pg_temp.push('q', 'p' || p_segments, array['m' || n])
    from generate_series(1, p_segments) as n;
    v_before := pg_temp.rows_read();
    select max("offset") into v_first
    from queen.messages_list_v1(
        'q', 'p' || p_segments, '', '', '', null, null, 5, 0, p_segments / 2);
    assert v_first = p_segments / 2;
    return pg_temp.rows_read() - v_before;
end $$;

select pg_temp.cost(20) as short \gset
select cmp_ok(pg_temp.cost(400), '<=', :short + 30.0, 'twenty times the segments cost the same');

select * from finish();
rollback;
