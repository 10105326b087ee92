-- why_renews_v1: whether the holder of a live lease still renews it. Never NULL.
--
-- Parameters: p_renewed_at  its last renewal, or that of an earlier lease
-- Algorithm:  the interval of the renewals is unknown, but at most the lease's age at the last one.
--             Clients also renew before two thirds of the lease have passed.
create or replace function queen.why_renews_v1(
    p_leased_at timestamptz, p_renewed_at timestamptz, p_expires_at timestamptz, p_now timestamptz
)
returns boolean
language sql immutable
as $$
    select case
        when p_renewed_at > p_leased_at and isfinite(p_expires_at)
            then p_now - p_renewed_at < least(
                interval '10 seconds' + 2 * (p_renewed_at - p_leased_at),
                (p_expires_at - p_renewed_at) * 2 / 3)
        else false
    end;
$$;
