-- When a pop waits for a cursor that another session has locked.
\ir ../sessions.psql
select no_plan();
set track_functions = 'all';

-- A pop while session a holds the cursor. Its last move lies p_moved from now; one in the future stays recent.
create function pg_temp.locked_pop(p_auto boolean, p_moved interval) returns text language plpgsql as $$
declare
    c_calls constant text := $q$select coalesce(sum(calls) filter (where funcname = 'pop_auto_ack_await_v1'), 0)
                                from pg_stat_xact_user_functions$q$;
    v_before numeric;
    v_after numeric;
    v_answer text;
begin
    perform pg_temp.do('a', format('update queen.log_consumers set released_at = now() + %L', p_moved));
    perform pg_temp.do('a', 'begin'), pg_temp.on('a', 'select consumer_group from queen.log_consumers for update');
    execute c_calls into v_before;
    begin
        v_answer := pg_temp.pop('q', 'w', 1, p_auto => p_auto);
    exception when sqlstate 'WAITS' then
        v_answer := 'waits for the lock';
    end;
    execute c_calls into v_after;
    perform pg_temp.do('a', 'commit');
    return concat_ws(', ', v_answer, case when not p_auto then v_after - v_before || ' looks for a turn' end);
end $$;

select pg_temp.push('q', 'p', '{a,b,c}'), pg_temp.pop('q', 'w', 1, p_auto => true) \g /dev/null
select is(pg_temp.locked_pop(true, '1 hour'), 'wait 20', 'a pop with autoAck gives up on a lock that stays');

create or replace function queen.log_cursors_lock_v1(p_partition_ids uuid[], p_groups text[])
returns setof queen.log_consumers language plpgsql as $$ begin raise sqlstate 'WAITS'; end $$;
select is(pg_temp.locked_pop(true, '1 hour'), 'waits for the lock', 'it waits for a cursor that is moving');
select is(pg_temp.locked_pop(true, '-2 seconds'), 'wait 20', 'but not for one that stands still, as behind a frozen process');
select is(pg_temp.locked_pop(false, '1 hour'), 'wait 20, 0 looks for a turn', 'a plain pop does neither');

-- A queue with two messages, and a lease that was taken p_taken from now.
create function pg_temp.leased(p_queue text, p_holder text, p_budget int, p_taken interval) returns text language plpgsql as $$
begin
    perform pg_temp.push(p_queue, 'p', '{a,b}');
    perform pg_temp.pop(p_queue, p_holder, p_budget);
    update queen.log_consumers set lease_acquired_at = now() + p_taken where lease_acquired_at between now() and clock_timestamp();
    return p_queue;
end $$;

create function pg_temp.leased_pop(p_queue text, p_worker text) returns text language plpgsql as $$
declare
    c_answer constant text := regexp_replace(pg_temp.pop(p_queue, p_worker, 1), '\d{4,}', 'for its end');
begin
    return concat_ws(', ', c_answer, (
        select 'in line' from pg_locks, queen.log_consumers
        where pid = pg_backend_pid() and locktype = 'advisory'
          and (classid::bigint << 32 | objid::bigint) = hashtextextended('turn/' || partition_id || '/g', 42)));
end $$;

\set auto '''00000000-0000-c000-8000-000000000000'''
\set consumer '''00000000-c000-7000-8000-000000000000'''
select pg_temp.leased('turn', :auto, 1, '1 hour'), pg_temp.leased('old', :auto, 1, '-2 seconds'),
       pg_temp.leased('all', :auto, 2, '1 hour'), pg_temp.leased('held', :consumer, 1, '1 hour') \g /dev/null
select is(pg_temp.leased_pop('turn', :auto), 'wait 5, in line', 'a pop with autoAck waits for the lease of another, but not for ever');
select is(pg_temp.leased_pop('turn', :consumer), 'wait 5', 'a pop without autoAck does not wait in SQL');
select is(pg_temp.leased_pop(pg_temp.leased('locked', :auto, 1, '1 hour'), :auto), 'wait 5', 'nor does one that has locked a row');
select is(pg_temp.leased_pop('old', :auto), 'wait for its end', 'an old lease, as of a dead worker, is no turn');
select is(pg_temp.leased_pop('all', :auto), 'wait for its end', 'nor is one with nothing behind it');
select is(pg_temp.leased_pop('held', :auto), 'wait for its end', 'nor that of a consumer');

select finish();
