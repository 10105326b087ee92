-- log_timers_count_v1: how many timers of a queue have keys that start with a prefix.
--
-- Parameters: p_queue, p_prefix  the prefix is not empty
--             p_granted  the partitions that count, as of grant_covers_v1
-- Returns:    the number
-- Algorithm:  counts along the primary key and stops at the first key behind the prefix.
-- Tables:     log_timers, log_catalog, those of retry_timers_v1 (read)
-- Locks:      none
create or replace function queen.log_timers_count_v1(
    p_queue text, p_prefix text, p_granted jsonb default null
)
returns bigint
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_key text;
    v_partition text;
    v_count bigint := 0;
begin
    for v_key, v_partition in
        select t.timer_key, t.partition from queen.timers_by_key_v1(p_queue, p_prefix) as t
    loop
        exit when not starts_with(v_key, p_prefix);
        v_count := v_count
            + (p_granted is null or queen.grant_covers_v1(p_granted, v_partition))::int;
    end loop;
    if starts_with(p_prefix, 'retry:') or starts_with('retry:', p_prefix) then
        v_count := v_count + (
            select count(*)
            from queen.retry_timers_v1(p_queue, '') as r
            where starts_with(r.timer_key, p_prefix)
              and (p_granted is null
                   or (
                       select queen.grant_covers_v1(p_granted, queen.partition_label_v1(k.name))
                       from queen.log_catalog_v1((r.job).partition_id) as k
                   ))
        );
    end if;
    return v_count;
end
$$;
