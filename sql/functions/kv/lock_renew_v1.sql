-- lock_renew_v1: gives a live permit a new token and lifetime.
--
-- Returns:    the new token, or NULL if the permit is lost
-- Algorithm:  a repeat of the last renewal gets the same token as the first, so a delayed request cannot
--             invalidate the token that the holder uses. The permit then lasts for at least p_ttl from now.
-- Tables:     kv (update)
-- Locks:      the permit
create or replace function queen.lock_renew_v1(p_ns text, p_key text, p_owner text, p_token bigint, p_ttl bigint,
                                               p_now timestamptz, out token bigint)
language plpgsql
as $$
declare
    v_write record;
begin
    v_write := queen.kv_write_v1(jsonb_build_object('op', 'put', 'ns', p_ns, 'key', p_key, 'expect', p_token,
                                                    'ttlSeconds', p_ttl), '{"owner":' || p_owner || '}', p_now);
    update queen.kv k
    set renewed_from = p_token, renewed_to = k.version, updated_at = p_now,
        expires_at = greatest(k.expires_at, p_now + make_interval(secs => p_ttl))
    where k.ctid = (select r.place from queen.kv_row_v1(p_ns, p_key) as r)
      and (v_write.applied or k.renewed_from = p_token and k.renewed_to = v_write.version)
    returning k.version into token;
end
$$;
