-- workers_trim_v1: cuts a tenant's list down to 5,000 workers and 32 MiB.
--
-- Returns:    the keys of the deleted workers
-- Algorithm:  the owner that has the most loses a worker first. For the number, that is the one
--             seen longest ago.
--             For the bytes, it is a silent one or else the largest, and the newest among equals.
-- Tables:     workers, worker_queues, worker_leases (delete)
-- Locks:      the rows deleted, SKIP LOCKED
create or replace function queen.workers_trim_v1(p_tenant text)
returns bytea[]
language plpgsql
as $$
declare
    c_most constant int := 5000;
    c_most_bytes constant int := 32 << 20;
    v_keys bytea[];
begin
    if (
        select count(*) <= c_most and sum(w.bytes) <= c_most_bytes
        from queen.workers w
        where w.tenant = p_tenant
    )
    then
        return '{}';
    end if;
    with owned as (
        select w.key, w.bytes, w.seen_at, w.started_at,
               row_number()
                   over (
                       partition by w.owner order by w.state = 'stopped', w.seen_at desc) as place,
               sum(w.bytes)
                   over (
                       partition by w.owner
                       order by w.state = 'stopped',
                                queen.worker_is_lost_v1(w.seen_at), w.bytes, w.started_at,
                                w.key) as share
        from queen.workers w
        where w.tenant = p_tenant
    ), ranked as (
        select o.key,
               row_number() over (order by o.place, o.seen_at desc) as place,
               sum(o.bytes) over (order by o.share, o.started_at, o.key) as bytes
        from owned o
    )
    select array(
        select w.key
        from queen.workers w
        where w.key = any (array(
                      select r.key
                      from ranked r
                      where r.place > c_most or r.bytes > c_most_bytes
                  ))
        for update of w skip locked
    )
    into v_keys;
    delete from queen.workers w where w.key = any (v_keys);
    return v_keys;
end
$$;
