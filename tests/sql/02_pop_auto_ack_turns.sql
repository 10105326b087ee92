-- When a pop waits for a cursor that another session has locked.
\ir sessions.psql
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

select finish();
