-- queue_sizes_trim_v1: deletes the counts and additions of queues that have no maxSize any more,
-- and sums the additions that no check has read, as in a queue that only timers fill.
--
-- Tables:     queue_sizes, queue_additions (delete), queues (read), those of queue_size_v1
-- Locks:      the deleted rows, those of queue_size_v1
create or replace function queen.queue_sizes_trim_v1()
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_many_writers constant int := 100;
    c_any_size constant bigint := 9223372036854775807;
begin
    with limited as materialized (
        select queues.id
        from queen.queues
        where queues.id = any (array(
                      select queue_sizes.queue_id from queen.queue_sizes
                      union
                      select queue_additions.queue_id from queen.queue_additions
                  ))
          and queues.max_size > 0
    ), counts as (
        delete from queen.queue_sizes stored where stored.queue_id not in (select id from limited)
    )
    delete from queen.queue_additions addition
    where addition.queue_id not in (select id from limited);

    perform queen.queue_size_v1(crowded.queue_id, c_any_size)
    from (
        select addition.queue_id
        from queen.queue_additions addition
        group by addition.queue_id
        having count(*) >= c_many_writers
    ) as crowded;
end
$$;
