-- transaction_ack_refuse_v1: rolls a transaction back for one of its acks.
--
-- Parameters: p_place  of its cursor, from 1
--             p_outcome  in the words of job_ack_v1, or redelivered
--             p_hash  of its transaction id, in hex
-- Raises:     QT002, as of log_transaction_acks_v2
create or replace function queen.transaction_ack_refuse_v1(
    p_place int, p_outcome text, p_hash jsonb default null
)
returns void
language plpgsql
as $$
begin
    raise exception '%',
        case
            when p_outcome = 'unknown'
                then 'unresolvable: the consumer group has no cursor in this partition'
            when p_outcome = 'unresolved'
                then 'unresolvable: transaction not in the ack window (hash purged or never '
                     'pushed); if leased, the message redelivers'
            when p_outcome in ('noop', 'stale')
                then 'already committed: the cursor moved past this message before this ack'
            when p_outcome = 'redelivered'
                then 'this message is delivered again, because an earlier one of its partition is '
                     'retried: stop at the first failure, and leave out the later acks and their '
                     'results'
            else 'invalid or expired lease'
        end
        using errcode = 'QT002',
        detail = jsonb_strip_nulls(
            jsonb_build_object(
                'ack', p_place - 1,
                'hash', p_hash,
                'redelivered', nullif(p_outcome = 'redelivered', false)))::text;
end
$$;
