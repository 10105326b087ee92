-- why_suspects_v1: the members of `suspects` that locate a batch in the visible queue.
--
-- Parameters: p_from, p_to  its first and last offset in the serving queue
-- Returns:    from and to. If other messages lie between its own, also the first offsets.
-- Tables:     those of shown_position_v1 (read)
-- Locks:      none
create or replace function queen.why_suspects_v1(
    p_serving queen.queues, p_partition_id uuid, p_from bigint, p_to bigint
)
returns json
language plpgsql stable
as $$
declare
    c_most_listed constant int := 100;
begin
    return (
        select queen.json_extend_v1(
            json_build_object('from', first."offset", 'to', last."offset"),
            case
                when last."offset" - first."offset" > p_to - p_from
                    then json_build_object(
                        'offsets', array(
                            select shown."offset"
                            from generate_series(p_from, least(p_to, p_from + c_most_listed - 1))
                                     as stored ("offset"),
                                 queen.shown_position_v1(
                                     p_serving, p_partition_id, stored."offset") as shown
                        ))
            end)
        from queen.shown_position_v1(p_serving, p_partition_id, p_from) as first,
             queen.shown_position_v1(p_serving, p_partition_id, p_to) as last
    );
end
$$;
