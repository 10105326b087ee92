-- lease_sizing_v1: a cursor's sizing after a claim whose size the broker chooses.
--
-- Parameters: p_claim  its number in the call; p_head  the first offset to deliver; p_seconds  the
--                 lease's length
--             p_alone  of batch_dies_whole_v1: every message is delivered alone
-- Algorithm:  a batch handler fails all its messages at once, so the rest of a failed batch is
--             delivered singly. Each message then uses only its own retries.
--             After an expiry the head is delivered alone. From there the limit doubles with each
--             batch, up to what fits in two thirds of the lease at that batch's pace. So a slow
--             batch handler settles at a size that it can finish. A partition with a limit shares
--             no lease either.
--             A seek back forgets all of this.
create or replace function queen.lease_sizing_v1(
    p_cursor queen.log_consumers,
    p_now timestamptz,
    p_claim int,
    p_head bigint,
    p_seconds int,
    p_alone boolean
)
returns queen.lease_sizing
language plpgsql stable
as $$
declare
    c_last constant queen.lease_sizing := p_cursor.sizing;
    v_alone_upto bigint;
    v_limit bigint;
begin
    if p_head >= c_last.head then
        v_alone_upto := c_last.alone_upto;
        v_limit := c_last.batch_limit;
    end if;
    if p_cursor.batch_end >= p_head then
        v_alone_upto := greatest(v_alone_upto, p_head);
        v_limit := 1;
    elsif p_cursor.released_signal <> 'retry' and p_cursor.committed >= p_cursor.released_upto then
        v_alone_upto := greatest(v_alone_upto, p_cursor.released_end);
    elsif v_limit is not null
        and p_cursor.batch_end is null
        and p_cursor.released_at > c_last.leased_at
    then
        v_limit := greatest(
            v_limit,
            least(
                2 * v_limit,
                floor(
                    2.0 / 3 * p_seconds * (p_head - c_last.head)
                        / extract(epoch from p_cursor.released_at - c_last.leased_at))));
    end if;
    return row(
            p_now, p_claim, p_head, p_seconds,
            queen.lease_renew_at_v1(p_now, p_seconds),
            case when v_alone_upto >= p_head then v_alone_upto when p_alone then p_head end,
            case when v_limit < 1000 then v_limit::int end)::queen.lease_sizing;
end
$$;
