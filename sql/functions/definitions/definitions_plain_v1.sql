-- definitions_plain_v1: a warning for each queue that is not encrypted, although its definition is.
--
-- Parameters: p_queues, p_options  names, and a JSON object for each
-- Returns:    as queues_apply_v1. It is volatile in order to see what the calling statement has
--             changed.
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.definitions_plain_v1(p_queues text[], p_options text[])
returns table (
    queue_name text,
    kind text,
    subject text,
    old_value text,
    new_value text,
    schedule queen.schedules
)
language sql volatile
as $$
    select q.name, 'warning',
           'it is encrypted, but its queue is not; start its worker, '
           'or configure encryptionEnabled=true',
           null, null, null::queen.schedules
    from unnest(p_queues, p_options) as u (name, options)
    join queen.queues q on q.name = u.name
    where not q.encryption_enabled
      and queen.queue_file_options_v1(u.name, u.options) @> '{"encryptionEnabled": true}';
$$;
