-- queue_limits_lock_v1: makes the writers that maxSize applies to take turns in each of these
-- queues.
--
-- Parameters: p_wait  how long it waits for each lock
-- Returns:    whether each queue has a lock of its own
-- Algorithm:  PostgreSQL has room for a limited number of advisory locks. So a call for very many
--             queues takes one lock exclusively, which all other calls share.
--             By default it waits longer than an impatient caller would: several holders may be
--             ahead, and none of them waits long.
-- Tables:     none
-- Locks, in order: advisory (all limits), advisory (queue id) ascending
create or replace function queen.queue_limits_lock_v1(p_queue_ids uuid[], p_wait text default '1s')
returns boolean
language plpgsql
set lock_timeout = '1s'
as $$
declare
    c_all constant bigint := hashtextextended('queen.limits', 42);
    c_most constant int := 1000;
    v_id uuid;
    v_void text; -- unlike perform, an assignment starts no plan
begin
    p_wait := set_config('lock_timeout', p_wait, true); -- until it returns
    if cardinality(p_queue_ids) > c_most then
        perform pg_advisory_xact_lock(c_all);
        return false;
    end if;
    if cardinality(p_queue_ids) > 1 then
        p_queue_ids := array(select distinct id from unnest(p_queue_ids) as id order by id);
    end if;
    v_void := pg_advisory_xact_lock_shared(c_all);
    foreach v_id in array p_queue_ids loop
        v_void := pg_advisory_xact_lock(hashtextextended('queen.limit/' || v_id, 42));
    end loop;
    return true;
end
$$;
