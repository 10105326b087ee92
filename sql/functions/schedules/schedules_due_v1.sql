-- schedules_due_v1: the schedules whose ticks a keeper packs next. It claims nothing:
-- schedules_fire_v1 decides.
--
-- Parameters: p_limit    most schedules
--             p_from     first_at of schedules_next_v1
--             p_has_key  whether the keeper can encrypt
-- Returns:    the rows, by time zone; version identifies the row's content, and needs_key says that
--             its queue is encrypted
-- Algorithm:  earliest first, passing over locked rows. At most 64 KiB of messages, or one larger,
--             for the reasons in log_timers_fire_v2.
-- Tables:     schedules, queues (read)
-- Locks:      rows of schedules, never waiting
create or replace function queen.schedules_due_v1(
    p_limit int, p_from timestamptz, p_has_key boolean
)
returns table (
    queue text,
    key text,
    version bigint,
    cron text,
    timezone text,
    every_seconds int,
    next_at timestamptz,
    read_at timestamptz,
    payload bytea,
    needs_key boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    c_frame_bytes constant int := 64; -- beside the key and the payload
begin
    return query
    with awaiting as (
        select s.xmin as version, s.*
        from queen.schedules s
        where p_has_key
          and s.awaits_key
          and s.next_at <= c_now
          and s.visible_at > c_now
        order by s.next_at
        limit p_limit
        for update skip locked
    ), visible as (
        select s.xmin as version, s.*
        from queen.schedules s
        where s.visible_at between p_from and c_now
        order by s.visible_at
        limit p_limit
        for update skip locked
    ), due as (
        select d.*, length(d.payload) + octet_length(d.key) + c_frame_bytes as size
        from (
            table awaiting
            union all table visible
            limit p_limit
        ) as d
    )
    select d.queue, d.key, d.version::text::bigint, d.cron, d.timezone, d.every_seconds, d.next_at,
           c_now, d.payload,
           exists (select from queen.queues_need_key_among_v1(array[d.queue collate "default"]))
    from (
        select x.*, sum(x.size) over (order by x.visible_at, x.queue, x.key) as upto from due x
    ) as d
    where d.upto <= 65536 or d.upto = d.size
    order by d.timezone;
end
$$;
