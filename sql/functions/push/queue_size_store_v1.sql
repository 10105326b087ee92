-- queue_size_store_v1: replaces a queue's stored count, and deletes the additions that it includes.
-- It does nothing if another call is replacing that count, or has done so.
--
-- Parameters: p_size      the new row. Its counted_at is still the key of the old one, or NULL.
--             p_snapshot  in which p_size and p_writers were read
--             p_writers   as of queue_additions_v1
-- Algorithm:  this transaction may still add messages, so it counts as unseen.
--             Each addition is found by its whole key, or the plan would pass the deleted ones.
-- Tables:     queue_sizes (delete, insert), queue_additions (delete)
-- Locks:      the old row SKIP LOCKED, which covers the additions. Without one, an advisory lock
--             (tried), which queues share because one request may name thousands.
create or replace function queen.queue_size_store_v1(
    p_size queen.queue_sizes, p_snapshot pg_snapshot, p_writers xid8[]
)
returns void
language plpgsql
as $$
declare
    c_locks constant int := 64;
    v_place tid;
begin
    if p_size.counted_at is not null then
        select stored.ctid
        into v_place
        from queen.queue_sizes stored
        where stored.queue_id = p_size.queue_id and stored.counted_at = p_size.counted_at
        for update skip locked;
        if not found then
            return;
        end if;
    elsif not pg_try_advisory_xact_lock(
        hashtextextended('queen.size/' || abs(hashtext(p_size.queue_id::text) % c_locks), 42))
    then
        return;
    elsif exists (select from queen.queue_size_stored_v1(p_size.queue_id)) then
        return;
    end if;

    p_size.counted_at := clock_timestamp();
    p_size.unseen := array(select pg_snapshot_xip(p_snapshot)) || pg_current_xact_id();
    p_size.unseen_from := pg_snapshot_xmax(p_snapshot);
    with replaced as (
        delete from queen.queue_sizes where queue_sizes.ctid = v_place
    ), included as (
        delete from queen.queue_additions
        where queue_additions.ctid = any (array(
                      select (
                          select addition.ctid
                          from queen.queue_additions addition
                          where addition.queue_id = p_size.queue_id
                            and addition.writer = known.writer
                      )
                      from unnest(p_writers) as known (writer)
                  ))
    )
    insert into queen.queue_sizes select (p_size).*;
end
$$;
