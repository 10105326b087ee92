-- host_waits_v1: tells the keepers of other hosts that this one wants their hints.
--
-- Parameters: p_has_polls  whether polls wait here; otherwise its consumers are all busy
-- Returns:    whether it was sent: not when no other instance has reported in the last three minutes
-- Algorithm:  NOTIFY queen_hints, 'waiting' or 'listening' (app/keeper/hosts.h)
-- Tables:     metrics_last (read)
-- Locks:      that of NOTIFY, at commit: never called inside another transaction
create or replace function queen.host_waits_v1(p_has_polls boolean)
returns boolean
language plpgsql
as $$
begin
    if (select count(*) from queen.metrics_last where taken_at > clock_timestamp() - interval '3 minutes') < 2 then
        return false;
    end if;
    perform pg_notify('queen_hints', case when p_has_polls then 'waiting' else 'listening' end);
    return true;
end
$$;
