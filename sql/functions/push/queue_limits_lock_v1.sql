-- queue_limits_lock_v1: makes the writers that maxSize applies to take turns in each of these queues.
--
-- Algorithm:  PostgreSQL has room for a limited number of advisory locks. So a call for very many queues takes one
--             lock exclusively, which all other calls share.
--             It waits longer than an impatient caller would: several holders may be ahead, and none of them waits long.
-- Tables:     none
-- Locks, in order: advisory (all limits), advisory (queue id) ascending
create or replace function queen.queue_limits_lock_v1(p_queue_ids uuid[])
returns void
language plpgsql
set lock_timeout = '1s'
as $$
declare
    c_all constant bigint := hashtextextended('queen.limits', 42);
    c_most constant int := 1000;
begin
    if cardinality(p_queue_ids) > c_most then
        perform pg_advisory_xact_lock(c_all);
        return;
    end if;
    perform pg_advisory_xact_lock_shared(c_all);
    perform pg_advisory_xact_lock(hashtextextended('queen.limit/' || u.id, 42))
    from (select id from unnest(p_queue_ids) as id order by id) as u;
end
$$;
