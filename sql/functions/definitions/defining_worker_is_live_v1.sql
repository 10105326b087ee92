-- defining_worker_is_live_v1: whether a worker's definitions still count (README.md).
--
-- Tables:     workers, defining_workers (read)
-- Locks:      none
create or replace function queen.defining_worker_is_live_v1(p_key bytea)
returns boolean
language plpgsql stable
as $$
declare
    c_after_stop constant interval := '20 seconds';
    c_after_heartbeat constant interval := '2 minutes';
    c_until_first_heartbeat constant interval := '40 seconds';
begin
    return statement_timestamp() < coalesce(
            (
                select case w.state
                    when 'working' then w.seen_at + c_after_heartbeat
                    else coalesce(w.stopping_at, w.seen_at) + c_after_stop
                end
                from queen.workers w
                where w.key = p_key
            ),
            (
                select d.sent_at + c_until_first_heartbeat
                from queen.defining_workers d
                where d.key = p_key
            ),
            '-infinity');
end
$$;
