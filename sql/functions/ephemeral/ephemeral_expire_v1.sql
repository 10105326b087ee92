-- ephemeral_expire_v1: drops the messages that are older than the queue's ttlSeconds.
--
-- Tables:     those of ephemeral_drop_v1
-- Locks:      the caller holds the queue's row
create or replace function queen.ephemeral_expire_v1(p_id uuid, p_options jsonb)
returns void
language plpgsql
as $$
declare
    c_ttl constant int := p_options -> 'ttlSeconds';
begin
    if c_ttl > 0 then
        perform queen.ephemeral_drop_v1(
            p_id,
            coalesce(
                (
                    select m.seq - 1
                    from queen.ephemeral_messages m
                    where m.queue_id = p_id
                      and m.created_at > clock_timestamp() - make_interval(secs => c_ttl)
                    order by m.seq
                    limit 1
                ),
                (select q.last_seq from queen.ephemeral_queues q where q.id = p_id)),
            'ttl');
    end if;
end
$$;
