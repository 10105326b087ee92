-- queue_bytes_forget_v1: one bounded step of deleting the count of a queue that is gone, or has no
-- retentionBytes in effect (README.md).
--
-- Returns:    rows deleted
-- Algorithm:  the newest spans go first, so the rest is a valid start if the limit returns.
-- Tables:     log_spans, log_recounts (delete), queue_bytes (update, delete)
-- Locks:      that of queue_bytes_turn_v1; the caller has the turn (age_limits_turn_v1)
create or replace function queen.queue_bytes_forget_v1(p_count queen.queue_bytes, p_max_rows int)
returns bigint
language plpgsql
as $$
declare
    v_rows bigint;
    v_bytes bigint;
begin
    with dropped as (
        delete from queen.log_spans span
        where span.ctid = any (array(
            select listed.ctid
            from queen.log_spans listed
            where listed.queue_id = p_count.queue_id
            order by listed.partition_id desc, listed.end_offset desc
            limit p_max_rows
        ))
        returning span.bytes
    )
    select count(*), coalesce(sum(dropped.bytes), 0) into v_rows, v_bytes from dropped;
    if v_rows > 0 then
        update queen.queue_bytes counted
        set (generation, bytes, is_complete, pass_at, horizon, next_write_at)
            = (counted.generation + 1, counted.bytes - v_bytes, default, default, default, default)
        where counted.queue_id = p_count.queue_id and counted.generation = p_count.generation;
        return v_rows;
    end if;

    if not queen.queue_bytes_turn_v1() then
        return 0;
    end if;
    delete from queen.log_recounts recount
    where recount.ctid = any (array(
        select listed.ctid
        from queen.log_recounts listed
        where listed.queue_id = p_count.queue_id
        limit p_max_rows
    ));
    get diagnostics v_rows = row_count;
    if v_rows < p_max_rows then
        delete from queen.queue_bytes counted where counted.queue_id = p_count.queue_id;
    end if;
    return v_rows + 1;
end
$$;
