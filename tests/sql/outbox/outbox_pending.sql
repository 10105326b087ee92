-- A call waits only for earlier pushes of its own queue or id, and reads no backlog to find them.
\ir ../helpers.psql
select no_plan();

create function pg_temp.rows_read() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname like 'outbox%' $$;
create function pg_temp.reads() returns numeric language plpgsql as $$
declare
    v_before numeric;
begin
    perform queen.outbox_first_id_v1();
    v_before := pg_temp.rows_read();
    assert not exists (select from queen.outbox_pending_v1('busy', 'absent', 0));
    assert not exists (select from queen.outbox_pending_v1('idle', '', 0));
    perform queen.log_timers_apply_v1('{cancel}', '{busy}', '{absent}', '{null}', '{null}', '{null}', '{null}',
                                      '{null}', '{null}', null);
    return pg_temp.rows_read() - v_before;
end $$;

select format($q$do $$ begin perform queen.push('busy', null, '1', null, 9) from generate_series(1, %s); end $$$q$, n),
       format($q$select cmp_ok(pg_temp.reads(), '<=', 3.0, 'rows read after %s more pushes')$q$, n)
from unnest('{0,20,500}'::int[]) as n \gexec

select queen.push('q', null, '1', 'x') \gset
select upto from queen.outbox_pending_v1('q', '', 0) \gset
select queen.push('q', null, '1', 'x') \gset
select is(p.upto, :upto::bigint, 'a later look keeps its mark') from queen.outbox_pending_v1('q', 'x', :upto) as p;
delete from queen.outbox where id <= :upto;
select is(count(*), 0::bigint, 'a later push does not prolong the wait')
from unnest('{"",x}'::text[]) as id, queen.outbox_pending_v1('q', id, :upto);

select * from finish();
