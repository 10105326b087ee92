-- scope_v1: the caller's scope, which the worker sets for the transaction.
--
-- Returns:    the tenant's UUID, followed by the token's queues claim as a JSON array if it has
--             one; NULL with tenancy off and no such claim. In a report for a caller that only
--             consumes the queue, a line break follows, and then its groups unless it has all.
create or replace function queen.scope_v1()
returns text
language sql stable
as $$
    select nullif(current_setting('queen.scope', true), '');
$$;
