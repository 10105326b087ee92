-- configure_warnings_v1: the warnings of this transaction's configure_v1, for hosts of the previous release.
create or replace function queen.configure_warnings_v1(p_body jsonb, p_stored jsonb)
returns jsonb
language sql volatile
as $$
    select coalesce(nullif(current_setting('queen.configure_warnings', true), ''), '[]')::jsonb;
$$;
