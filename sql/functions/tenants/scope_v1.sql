-- scope_v1: the caller's scope, which the worker sets for the transaction.
--
-- Returns:    the tenant's UUID, followed by the token's queues claim as a JSON array if it has
--             one; NULL with tenancy off and no such claim
create or replace function queen.scope_v1()
returns text
language sql stable
as $$
    select nullif(current_setting('queen.scope', true), '');
$$;
