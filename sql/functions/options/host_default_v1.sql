-- host_default_v1: the calling worker's default for a queue option; NULL = it has none.
--
-- Parameters: p_column  retry_scope, retry_delay, max_deliveries or profile. The worker sets them
--                 in its sessions.
create or replace function queen.host_default_v1(p_column text)
returns text
language sql stable
as $$
    select nullif(current_setting('queen.' || p_column, true), '');
$$;
