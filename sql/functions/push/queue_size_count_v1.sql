-- queue_size_count_v1: counts the messages to which maxSize applies.
--
-- Returns:    shared_for  how long this count may refuse pushes: many times as long as it takes.
--                 It is zero for a small queue, which is counted before every refusal.
-- Algorithm:  partitions that were consumed a moment ago are still listed, but make no queue large.
-- Tables:     those of queue_listed_size_v2, queue_load_v1 and log_listed_v1 (read)
-- Locks:      none
create or replace function queen.queue_size_count_v1(
    p_queue_id uuid, out pending bigint, out shared_for interval
)
language plpgsql stable
as $$
declare
    c_many_partitions constant int := 250;
    c_many_open constant int := 1000;
    v_partitions bigint;
    v_open bigint;
begin
    select listed.pending, least(listed.partitions, listed.pending), listed.open
    into pending, v_partitions, v_open
    from queen.queue_listed_size_v2(p_queue_id) as listed;
    if pending is null then
        select load.pending, load.open,
               (
                   select count(*)
                   from (select from queen.log_listed_v1(p_queue_id, 0) limit load.pending) as work
                   where load.pending >= c_many_partitions
               )
        into pending, v_open, v_partitions
        from queen.queue_load_v1(array[p_queue_id]) as load;
    end if;
    pending := coalesce(pending, 0);
    shared_for := case
        when v_partitions >= c_many_partitions or v_open >= c_many_open
            then greatest(
                least(v_partitions * interval '200 microseconds', interval '1 second'),
                v_open * interval '5 microseconds')
        else interval '0'
    end;
end
$$;
