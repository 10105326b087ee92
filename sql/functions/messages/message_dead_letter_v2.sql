-- message_dead_letter_v2: message_dead_letter_v3 for hosts of 0.2.0. It returns the refusal.
create or replace function queen.message_dead_letter_v2(p_id uuid, p_partition_id uuid, p_off bigint, p_message_id uuid,
                                                        p_txn bytea, p_payload bytea, p_created_at timestamptz,
                                                        p_error text, p_group text)
returns text
language sql
as $$
    select refusal from queen.message_dead_letter_v3(p_id, p_partition_id, p_off, p_message_id, p_txn, p_payload,
                                                     p_created_at, p_error, p_group, null);
$$;
