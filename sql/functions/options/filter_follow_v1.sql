-- filter_follow_v1: gives the hidden queues of a source its options, and those of their groups.
--
-- Algorithm:  every option is followed, unless it acts in the source or decides what is stored.
-- Tables:     queues (update)
-- Locks:      the rows of the hidden queues. The caller holds that of the source.
create or replace function queen.filter_follow_v1(p_source queen.queues)
returns void
language plpgsql
as $$
declare
    c_columns constant text := (
        select string_agg(quote_ident(spec.col), ', ')
        from queen.queue_options_v1() as spec
        where spec.section not in ('Retention', 'Reading', 'Labels', 'Size and priority', 'SQS')
          and spec.option not in ('profile', 'leaseScope', 'spread', 'windowBuffer')
           or spec.option in ('jobHistory', 'postponeByPush', 'priority')
    );
begin
    execute format(
        'update queen.queues hidden
         set (%1$s) = (select %1$s from (select ($1).*) as source),
             paused_groups = case
                 when hidden.filter_group = any (($1).paused_groups) then array[hidden.filter_group]
             end,
             group_overrides = case
                 when ($1).group_overrides ? hidden.filter_group
                     then jsonb_build_object(
                         hidden.filter_group, ($1).group_overrides -> hidden.filter_group)
             end
         where hidden.filter_of = ($1).id',
        c_columns)
    using p_source;
end
$$;
