-- host_has_peers_v1: whether another host runs on this database.
--
-- Parameters: p_host, p_instance  the caller, as of metrics_rollup_v1; p_running_ms  its age
-- Returns:    NULL if another host has reported lately, but not since the caller's start
-- Algorithm:  a keeper reports at its start and every minute, so a host that was killed counts for
--             three more minutes. It counts only if it has been seen since the caller's start,
--             because it may be the caller's predecessor under another name.
--             The caller answers each report of another host, so a new one need not wait a minute.
-- Tables:     metrics_last (update)
-- Locks:      the caller's row of metrics_last
create or replace function queen.host_has_peers_v1(
    p_host text, p_instance text, p_running_ms bigint
)
returns boolean
language plpgsql
as $$
declare
    c_lately constant timestamptz := now() - interval '3 minutes';
    c_since constant timestamptz :=
        greatest(now() - p_running_ms * interval '1 millisecond', c_lately);
    v_others record;
begin
    select max(report.taken_at) as reported_at, max(report.answered_at) as answered_at
    into v_others
    from queen.metrics_last report
    where (report.host, report.instance) <> (p_host, p_instance)
      and report.queue_defaults is not null;
    if v_others.reported_at > c_since then
        update queen.metrics_last own
        set answered_at = clock_timestamp()
        where (own.host, own.instance) = (p_host, p_instance)
          and greatest(own.taken_at, own.answered_at)
              not between v_others.reported_at and clock_timestamp();
    end if;
    if greatest(v_others.reported_at, v_others.answered_at) > c_since then
        return true;
    end if;
    return case when v_others.reported_at > c_lately then null else false end;
end
$$;
