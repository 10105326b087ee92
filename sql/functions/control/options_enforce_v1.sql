-- options_enforce_v1: queue_enforces_v1 for the options in an answer of configure_v2.
create or replace function queen.options_enforce_v1(p_options jsonb, p_option text)
returns boolean
language sql stable
as $$
    select coalesce(p_options -> 'enforce' ? p_option, queen.queue_enforces_v1(null, p_option))
    or (p_option = 'retryDelay' and p_options @> '{"retryMode": "later"}');
$$;
