-- why_own_remedy_v1: a remedy of why_advice_v1 for one group. If it names options that the group
-- has of its own, it adds where to change them, because a change of the queue would not help.
create or replace function queen.why_own_remedy_v1(
    p_queue queen.queues, p_group text, p_remedy text
)
returns text
language plpgsql stable
as $$
declare
    c_own constant jsonb := p_queue.group_overrides -> p_group;
begin
    if c_own is null then
        return p_remedy;
    end if;
    return concat_ws(
        ' ',
        p_remedy,
        (
            select format(
                'The group %s has its own %s, so change that with '
                'queenctl configure QUEUE -g GROUP %s.',
                to_json(p_group),
                string_agg(spec.option, ' and ' order by spec.place),
                string_agg(spec.option || '=VALUE', ' ' order by spec.place))
            from queen.queue_options_v1() as spec
            where c_own ? spec.col and strpos(p_remedy, spec.option) > 0
            having count(*) > 0
        ));
end
$$;
