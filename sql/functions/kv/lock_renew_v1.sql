-- lock_renew_v1: gives a live permit a new token and lifetime.
--
-- Returns:    the new token, or NULL if the permit is lost
-- Algorithm:  a repeat of the last renewal gets a new token too, and does not shorten the lifetime.
--             It may be a delayed request whose answer nobody reads, so the token that it replaces
--             is remembered.
-- Tables:     kv (update)
-- Locks:      the permit
create or replace function queen.lock_renew_v1(
    p_ns text,
    p_key text,
    p_owner text,
    p_token bigint,
    p_ttl bigint,
    p_now timestamptz,
    out token bigint
)
language plpgsql
as $$
declare
    c_remembered constant int := 16;
    v_old queen.kv;
    v_repeat boolean;
    v_write record;
begin
    select *
    into v_old
    from queen.lock_permit_of_v1(p_ns, p_key, p_token, true);
    if not found then
        return;
    end if;
    v_repeat := p_token = v_old.renewed_from;
    v_write := queen.kv_write_v1(
        jsonb_build_object(
            'op', 'put',
            'ns', p_ns,
            'key', p_key,
            'expect', v_old.version,
            'ttlSeconds', p_ttl),
        '{"owner":' || p_owner || '}', p_now);
    update queen.kv k
    set renewed_from = p_token,
        renewed_to = k.version,
        updated_at = p_now,
        renewed_via = case
            when v_repeat then (v_old.version || v_old.renewed_via)[:c_remembered]
        end,
        expires_at = greatest(k.expires_at, case when v_repeat then v_old.expires_at end)
    where k.ctid = (select r.place from queen.kv_row_v1(p_ns, p_key) as r) and v_write.applied
    returning k.version
    into token;
end
$$;
