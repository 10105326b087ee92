-- Ephemeral queues read few pages for a message, also with plans that were made on empty tables.
select plan(1);
vacuum analyze queen.ephemeral_messages, queen.ephemeral_leases;

-- Pushes and fails ten messages, and then pushes, fails and completes so many.
create function pg_temp.pages_each(p_count int) returns numeric language plpgsql as $$
declare
    n int;
    v_done boolean;
begin
    foreach n in array array[10, p_count] loop
        perform queen.ephemeral_push_v2('q', repeat('p', 200), array_fill('1'::bytea, array[n]),
                                        array_fill(1, array[n]));
        foreach v_done in array array[false, n > 10] loop
            perform queen.ephemeral_ack_v1('q', repeat('g', 200), array_agg(id), array_agg(v_done))
            from queen.ephemeral_pop_v2('q', '', repeat('g', 200), n, false, false, '{}');
        end loop;
        perform queen.ephemeral_reset_v1('q');
    end loop;
    return (select sum(pg_stat_get_xact_blocks_fetched(oid)) from pg_class where relname like 'ephemeral%') / p_count;
end $$;

select ok(pages > 1 and pages < 150, format('a message takes %s pages', round(pages)))
from pg_temp.pages_each(3000) as pages;
select * from finish();
