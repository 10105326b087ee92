-- host_waits_v1: tells the keepers of other hosts that polls wait on this one.
--
-- Returns:    whether it was sent: not when no other instance has reported in the last three minutes
-- Algorithm:  NOTIFY queen_hints, 'waiting' (app/keeper/hosts.h)
-- Tables:     metrics_last (read)
-- Locks:      that of NOTIFY, at commit: never called inside another transaction
create or replace function queen.host_waits_v1()
returns boolean
language plpgsql
as $$
begin
    if (select count(*) from queen.metrics_last where taken_at > clock_timestamp() - interval '3 minutes') < 2 then
        return false;
    end if;
    notify queen_hints, 'waiting';
    return true;
end
$$;
