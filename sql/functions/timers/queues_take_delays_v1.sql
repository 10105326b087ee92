-- queues_take_delays_v1: creates the queues of delayed pushes, and makes later pushes to them look
-- for waiting timers.
--
-- Parameters: p_partitions  as of log_queue_create_v1
-- Tables:     queues (read, update), those of log_queue_create_v1
-- Locks, in order: only for a queue's first delayed push: those of log_queue_create_v1, queues FOR
--             NO KEY UPDATE ascending by id
create or replace function queen.queues_take_delays_v1(
    p_queues text[], p_partitions text[] default null
)
returns void
language plpgsql
as $$
declare
    c_new constant text[] := array(
        select distinct u.name
        from unnest(p_queues) as u (name)
        where (select q.delays_since from queen.queues q where q.name = u.name) is null
    );
begin
    if c_new <> '{}' then
        perform queen.log_queue_create_v1(p_queues, true, p_partitions);
        perform
        from queen.queues q
        where q.id = any (array(select * from queen.queue_ids_v1(c_new)))
        order by q.id
        for no key update;
        update queen.queues q
        set delays_since = clock_timestamp()
        where q.name = any (c_new) and q.delays_since is null;
    end if;
end
$$;
