-- outbox_timers_push_v1: log_timers_push_v1 for rows of the outbox.
--
-- Parameters: as of log_timers_push_v1, with the transaction ids as the keys
-- Algorithm:  queen.push cannot see every timer that will have its key, and its caller has
--             committed by now.
--             So a message whose key is taken tries its digest as the key, and then its message id.
-- Tables, Locks: those of log_timers_push_v1
create or replace function queen.outbox_timers_push_v1(
    p_pushes queen.timer_push[], p_pushed_at timestamptz[]
)
returns void
language plpgsql
as $$
declare
    v_index int;
    v_push queen.timer_push;
    v_key text;
begin
    foreach v_index in
        array array_positions(queen.log_timers_push_v1(p_pushes, p_pushed_at), null)
    loop
        v_push := p_pushes[v_index];
        foreach v_key in
            array array[
                'push:' || encode(queen.push_digest_v1(v_push.partition, v_push.key), 'hex'),
                v_push.message_id::text]
        loop
            v_push.key := v_key;
            exit when (queen.log_timers_push_v1(
                        array[v_push], array[p_pushed_at[v_index]]))[1] is not null;
        end loop;
    end loop;
end
$$;
