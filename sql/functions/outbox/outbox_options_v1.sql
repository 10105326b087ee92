-- outbox_options_v1: reads the options of queen.add, which are those of
-- app/worker/items/item_params.c.
--
-- Returns:    the arguments of outbox_add_v1
-- Raises:     SQLSTATE 22023, also for a foreign option, because drivers hide the server's warnings
create or replace function queen.outbox_options_v1(
    p_options jsonb,
    out transaction_id text,
    out partition text,
    out deliver_at timestamptz,
    out unique_key text,
    out flow jsonb,
    out trailer text
)
language plpgsql
as $$
declare
    c_scalars constant text[] :=
        '{transactionId,partition,delaySeconds,deliverAt,uniqueKey,traceId}';
    c_objects constant text[] := '{flow,headers}';
    c_names constant text[] := c_scalars || c_objects || '{jobQueue}';
    c_options constant jsonb := jsonb_strip_nulls(coalesce(nullif(p_options, 'null'), '{}'));
    c_delay constant text := c_options ->> 'delaySeconds';
    v_fault text;
    v_headers record;
begin
    if jsonb_typeof(c_options) <> 'object' then
        raise exception 'options must be an object, found %', jsonb_typeof(c_options)
            using errcode = '22023';
    end if;
    select min(
        case
            when o.key <> all (c_names)
                then format(
                    'the option "%s" is unknown; the options are %s',
                    left(o.key, 64), array_to_string(c_names, ', '))
            when o.key = 'delaySeconds' and c_delay !~ e'^-?[0-9]+(\\.[0-9]+)?$'
                then format('delaySeconds must be a number, found %s', left(o.value::text, 64))
            when o.key = 'jobQueue' and t.type <> 'boolean'
                then format('jobQueue must be a boolean, found %s', t.type)
            when o.key = any (c_scalars) and t.type not in ('string', 'number')
                then format('%s must be a string or a number, found %s', o.key, t.type)
            when o.key = any (c_objects) and t.type <> 'object'
                then format('%s must be an object, found %s', o.key, t.type)
        end)
    into v_fault
    from jsonb_each(c_options) as o, jsonb_typeof(o.value) as t (type);
    if v_fault is not null then
        raise exception '%', v_fault using errcode = '22023';
    end if;

    transaction_id := c_options ->> 'transactionId';
    partition := nullif(c_options ->> 'partition', 'Default');
    deliver_at := queen.outbox_deliver_at_v1(
        round(least(greatest(c_delay::numeric, 0), 1e18), 6), -- fits a float8
        queen.outbox_time_v1(c_options ->> 'deliverAt'),
        p_delay_field => 'delaySeconds',
        p_time_field => 'deliverAt');
    v_headers := queen.outbox_headers_v1(c_options -> 'headers');
    trailer := queen.outbox_trailer_v1(nullif(c_options ->> 'traceId', ''), v_headers.headers);
    unique_key := coalesce(c_options ->> 'uniqueKey', v_headers.unique_key);
    if unique_key is not null then
        perform queen.outbox_field_v1('uniqueKey', unique_key, 1024);
    end if;
    if c_options ? 'flow' then
        flow := queen.outbox_flow_v1(c_options -> 'flow');
    end if;

    v_fault := case
        when unique_key <> v_headers.unique_key
            then 'uniqueKey and the header queen-unique-key must name one key'
        when flow is not null and unique_key is not null then 'give flow or uniqueKey, not both'
        when flow is not null and partition is not null then 'give flow or partition, not both'
        when unique_key is not null and partition is not null
            then 'give uniqueKey or partition, not both'
    end;
    if v_fault is not null then
        raise exception '%', v_fault using errcode = '22023';
    end if;
end
$$;
