-- outbox_flow_v1: checks the flow of a push from SQL. app/worker/items/flow_params.c has the same
-- rules.
--
-- Returns:    the flow without its null fields, and without `strict`, which has no effect
-- Raises:     SQLSTATE 22023, with the field and its limit
create or replace function queen.outbox_flow_v1(p_flow jsonb)
returns jsonb
language plpgsql stable
as $$
declare
    c_flow constant jsonb := case
        when jsonb_typeof(p_flow) = 'object' then jsonb_strip_nulls(p_flow) - 'strict'
    end;
    c_unknown constant text := (
        select min(k)
        from jsonb_object_keys(c_flow - '{key,concurrency,cooldownSeconds,after}'::text[]) as k
    );
    c_fault constant text := case
        when c_flow is null then 'flow must be an object with a key'
        when c_unknown is not null
            then format(
                'flow.%s is unknown; a flow has key, concurrency, cooldownSeconds and after',
                left(c_unknown, 64))
        when jsonb_typeof(c_flow -> 'key') is distinct from 'string'
            then 'flow.key must be a string of 1 to 512 bytes'
        when c_flow ? 'concurrency'
            and not c_flow @? 'strict $.concurrency ? (@ >= 1 && @ <= 10000 && @ == @.floor())'
            then 'flow.concurrency must be a whole number from 1 to 10000'
        when c_flow ? 'cooldownSeconds'
            and not c_flow @? 'strict $.cooldownSeconds ? (@ >= 0 && @ <= 86400)'
            then 'flow.cooldownSeconds must be a number from 0 to 86400'
        when c_flow ->> 'after' not in ('completed', 'ended')
            then 'flow.after must be "completed" or "ended"'
        when c_flow ? 'cooldownSeconds' and not c_flow ? 'concurrency'
            then 'flow.cooldownSeconds needs flow.concurrency'
        when c_flow ?& '{concurrency,after}' then 'give flow.concurrency or flow.after, not both'
    end;
begin
    if c_fault is not null then
        raise exception '%', c_fault using errcode = '22023';
    end if;
    perform queen.outbox_field_v1('flow.key', c_flow ->> 'key', 512);
    return c_flow;
end
$$;
