-- sqs_queues_list_v1: a page of the caller's queues, in byte order of their stored names.
--
-- Parameters: p_target  only those whose dead-letter queue has this name; '' = all
--             p_after   the token of the last one on the page before, or ''
-- Algorithm:  the names of a tenant that have a prefix are one range of queues_listed. No name has
--             129 of the last character.
-- Raises:     22Q03
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.sqs_queues_list_v1(
    p_prefix text, p_target text, p_after text, p_limit int
)
returns table (name text, token text)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off
set plan_cache_mode = force_generic_plan
as $$
declare
    c_tenant constant text := queen.scope_tenant_v1();
    c_is_wrapped constant boolean := c_tenant <> queen.tenant_default_v1();
    c_start constant text := rtrim(queen.name_stored_v1(c_tenant, '')) || p_prefix;
    c_end constant text := c_start || repeat(chr(1114111), 129);
    v_after text := '';
begin
    if p_after <> '' then
        begin
            v_after := queen.name_stored_v1(c_tenant, convert_from(decode(p_after, 'hex'), 'UTF8'));
        exception when data_exception then
            raise exception 'NextToken must come from an earlier answer' using errcode = '22Q03';
        end;
    end if;
    return query
    select n.plain, encode(convert_to(n.plain, 'UTF8'), 'hex')
    from queen.visible_queues_v1() as q, queen.name_plain_v1(q.name) as n (plain)
    where (octet_length(q.name) > 512) = c_is_wrapped
      and q.name collate "C" >= c_start
      and q.name collate "C" > v_after
      and q.name collate "C" < c_end
      and n.plain <> ''
      and starts_with(n.plain, p_prefix)
      and (q.sqs_closed_until > now()) is not true
      and (p_target = ''
           or q.sqs -> 'attributes' ? 'RedrivePolicy'
           and p_target = (
               select r.target
               from queen.sqs_redrive_policy_v1(q.sqs -> 'attributes' ->> 'RedrivePolicy') as r
           ))
    order by q.name collate "C"
    limit p_limit;
end
$$;
