-- lock_apply_v1: one operation on a lock.
--
-- Parameters: p_op  {op, ns, name, owner, ttlSeconds, limit, slot, token}, validated by the worker.
--                   ns is the namespace of its keys. Without slot, the token identifies the permit.
-- Returns:    the members of its result, as JSON text without braces
-- Tables:     kv
-- Locks, in order: that of lock_owner_wait_v1, permits of this lock, ascending by key
create or replace function queen.lock_apply_v1(p_op jsonb)
returns text
language plpgsql
as $$
declare
    c_plain_ns constant text := coalesce(p_op ->> 'ns', 'queen-locks');
    c_ns constant text := queen.tenant_prefix_v1(queen.scope_tenant_v1()) || c_plain_ns;
    c_now constant timestamptz := clock_timestamp();
    c_op constant text := p_op ->> 'op';
    c_name constant text := p_op ->> 'name';
    c_token constant bigint := p_op ->> 'token';
    c_verdict constant text := case c_op
        when 'acquire' then 'acquired'
        when 'renew' then 'renewed'
        else 'released'
    end;
    v_owner text := coalesce((p_op -> 'owner')::text, 'null');
    v_slot int := p_op -> 'slot';
    v_permit record;
    v_token bigint;
    v_already boolean;
    v_reason text := 'lost';
begin
    -- 1. Do the operation. A get returns at once. The others set v_token if they succeed.
    if c_op = 'get' then
        return (
            select format(
                '"held":%s,"holders":[%s]', (count(*) > 0)::text,
                string_agg(
                    format(
                        '{"slot":%s,"owner":%s,"token":%s,'
                        '"since":%s,"expiresAt":%s,"renewedAt":%s}',
                        permit.slot, permit.owner, permit.token, queen.time_text_v1(permit.since),
                        queen.time_text_v1(permit.expires_at),
                        queen.time_text_v1(permit.renewed_at)),
                    ',' order by permit.slot))
            from queen.lock_permits_v1(c_ns, c_name, c_now) as permit
        );
    elsif c_op = 'acquire' then
        select *
        into v_slot, v_token, v_already, v_reason
        from queen.lock_acquire_v1(
            c_ns, c_name, v_owner, (p_op -> 'limit')::int, (p_op -> 'ttlSeconds')::bigint,
            queen.lock_owner_wait_v1(c_ns, c_name, v_owner));
    else
        -- Find the permit that the token stands for, and renew or release it.
        select permit.slot, permit.owner, entry.key
        into v_permit
        from queen.lock_permits_v1(c_ns, c_name, c_now) as permit
        cross join lateral queen.kv_row_v1(c_ns, c_name || '#' || permit.slot) as entry
        where permit.slot = coalesce(v_slot, permit.slot)
          and v_owner in ('null', permit.owner)
          and (c_token in (entry.version, entry.renewed_from)
               or (
                   select c_token = any (stored.renewed_via)
                   from queen.kv stored
                   where stored.ctid = entry.place
               ));
        v_slot := coalesce(v_slot, v_permit.slot, 0);
        if found and c_op = 'renew' then
            v_token := queen.lock_renew_v1(
                c_ns, v_permit.key, v_permit.owner, c_token, (p_op -> 'ttlSeconds')::bigint,
                queen.lock_owner_wait_v1(c_ns, c_name, v_permit.owner));
        elsif found then
            select deletion.version
            into v_token
            from queen.lock_permit_of_v1(c_ns, v_permit.key, c_token, p_renews => false) as entry,
                 queen.kv_write_v1(
                     jsonb_build_object(
                         'op', 'delete',
                         'ns', c_ns,
                         'key', entry.key,
                         'expect', entry.version),
                     p_value => null,
                     p_now => c_now) as deletion
            where deletion.applied;
        end if;
    end if;

    -- 2. Report a failure, with the holders. It may confirm an earlier write, so it waits for the
    -- standby.
    if v_token is null then
        perform queen.await_standby_v1();
        return format(
            '"%s":false,"reason":"%s"%s,"holders":[%s]',
            c_verdict, v_reason,
            case when c_op <> 'acquire' then ',"slot":' || v_slot end,
            (
                select string_agg(
                    format('{"slot":%s,"owner":%s}', permit.slot, permit.owner),
                    ',' order by permit.slot)
                from queen.lock_permits_v1(c_ns, c_name, c_now) as permit
            ));
    end if;

    -- 3. Report a success. An acquire or renewal also gets its token and its guard.
    return concat(
        format('"%s":true,"slot":%s', c_verdict, v_slot),
        case
            when c_op <> 'release'
                then format(
                    ',"token":%1$s,"guard":{"op":"check","ns":"%2$s","key":%3$s,'
                    '"expect":%1$s,"required":true}',
                    v_token, c_plain_ns, to_json(c_name || '#' || v_slot))
        end,
        case when c_op = 'acquire' then ',"owner":' || v_owner end,
        case when v_already then ',"already":true' end);
end
$$;
