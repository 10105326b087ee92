-- ephemeral_options_v1: a queue's effective options: the declared ones over the defaults.
--
-- Tables:     ephemeral_declarations (read)
-- Locks:      none
create or replace function queen.ephemeral_options_v1(p_name text)
returns jsonb
language plpgsql stable
as $$
begin
    return '{"maxBytes": 16777216, "maxLength": 10000, "policy": "reject", "ttlSeconds": 0,
             "leaseSeconds": 30, "retryLimit": 5, "windowBuffer": {"ms": 0, "count": 0}}'
        || coalesce(
            (select d.options from queen.ephemeral_declarations d where d.name = p_name), '{}');
end
$$;
