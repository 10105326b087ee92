-- A claim and an ack do not read the old versions of their rows, which an open snapshot keeps.
begin;
\ir helpers.psql
select no_plan();

create function pg_temp.blocks() returns bigint language sql as $$
    select pg_stat_get_xact_blocks_fetched('queen.log_consumers'::regclass) + pg_stat_get_xact_blocks_fetched('queen.log_partitions'::regclass) $$;

-- The blocks that one message's claim and ack cost.
create function pg_temp.cycle() returns bigint language plpgsql as $$
declare
    v_row queen.log_partitions := (select p from queen.log_partitions p where p.id = (select pg_temp.pid('q')));
    v_ids constant uuid[] := array[v_row.id];
    v_before bigint;
begin
    perform queen.log_allocate_v1(v_ids, '{1}', array[pg_temp.hash('a')], '{a}', null, '{0}', array[v_row.last_offset], array[v_row.last_created_at]);
    v_before := pg_temp.blocks();
    perform queen.log_pop_serve_v1('{1}', v_ids, '{g}', '{10}', '{60}', '{w}', '{f}');
    assert (select ok from queen.log_ack_multi_v1(v_ids, '{g}', array[v_row.last_offset + 1], '{w}', '{1}'));
    return pg_temp.blocks() - v_before;
end $$;

select is(pg_temp.push('q', 'p', '{x}'), 'queued 0');
select is(pg_temp.pop('q', 'w', p_auto => true), 'p:x');
-- Within one transaction, every update of a row would check its foreign keys again.
set local session_replication_role = replica;
-- The minimum leaves out updates that move a row to a new page: their uniqueness check reads every version.
select cmp_ok(min(c.blocks) filter (where c.n > 480), '<=', min(c.blocks) + 2, 'the 500th message costs no more than the first')
from (select n, pg_temp.cycle() as blocks from generate_series(1, 500) as n) as c;

select * from finish();
rollback;
