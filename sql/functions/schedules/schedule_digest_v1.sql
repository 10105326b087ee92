-- schedule_digest_v1: identifies what a PUT has stored in a schedule.
--
-- Ticks and pauses do not change it. Nor does a new encryption of the same payload, because the
-- writer first saves this value in the row.
create or replace function queen.schedule_digest_v1(p_schedule queen.schedules)
returns text
language sql stable
as $$
    select coalesce(
        p_schedule.digest,
        encode(
            sha256(
                convert_to(
                    jsonb_build_array(
                        p_schedule.cron, p_schedule.timezone, p_schedule.every_seconds,
                        p_schedule.partition, p_schedule.skips_overlap)::text,
                    'UTF8') || p_schedule.payload),
            'base64'));
$$;
