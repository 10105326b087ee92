-- host_has_peers_v1: whether another host runs on this database.
--
-- Parameters: p_host, p_instance  the caller, as of metrics_rollup_v1
-- Algorithm:  a keeper reports at its start and every minute, so a host that was killed counts for
--             three more minutes.
-- Tables:     metrics_last (read)
-- Locks:      none
create or replace function queen.host_has_peers_v1(p_host text, p_instance text)
returns boolean
language sql stable
as $$
    select exists (
        select
        from queen.metrics_last report
        where (report.host, report.instance) <> (p_host, p_instance)
          and report.taken_at > now() - interval '3 minutes'
          and report.queue_defaults is not null
    );
$$;
