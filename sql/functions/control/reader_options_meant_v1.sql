-- reader_options_meant_v1: the options of a configure call, after the rules of reading queues.
--
-- Parameters: p_old      the queue before the call
--             p_checked  the caller has put `from` and `where` into their stored forms
--                 (app/worker/control/reader_options.h). Any other may only repeat or remove them.
--             p_defaults  of the queue's profile
--             p_unasked  the values that the caller's library sends by itself; NULL with p_literal
--             p_is_new   this call creates the queue
-- Algorithm:  a queue without sources stores none of the four options.
--             A call that sends `from` and chooses no retention gets the queue's own, or for
--             a new queue that of its first source. So its repeat changes nothing, although
--             create() of the clients sends 0 for two of the periods.
-- Raises:     SQLSTATE 22023; 22R05 for a condition without a source
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.reader_options_meant_v1(
    p_old queen.queues,
    p_options jsonb,
    p_checked boolean,
    p_defaults jsonb,
    p_unasked jsonb,
    p_is_new boolean
)
returns jsonb
language plpgsql stable
as $$
declare
    c_sends_from constant boolean := (p_options -> 'from' <> 'null') is true;
    c_sends_where constant boolean := (p_options -> 'where' <> 'null') is true;
    c_partition_by constant text :=
        e'^(same|data(\\.[^.]+){1,16}|headers\\.[A-Za-z0-9._-]{1,64})$';
    c_retention constant text[] :=
        '{retentionEnabled,retentionSeconds,completedRetentionSeconds,maxWaitTimeSeconds}';
    v_giver queen.queues := p_old;
    v_reader queen.queues := p_old;
begin
    -- 1. Check the four options.
    if not p_checked
        and (c_sends_from and p_options -> 'from' is distinct from p_old.reads_from
             or c_sends_where and p_options ->> 'where' is distinct from p_old.reads_where)
    then
        raise exception 'from and where are not supported here; set them with configure or a '
            'queue file'
            using errcode = '22023';
    end if;
    if not c_sends_from and (p_options ? 'from' or p_old.reads_from is null) then
        if c_sends_where and not p_options ? 'from' then
            raise exception 'where needs from: it selects the messages of the queues that '
                'this one reads'
                using errcode = '22R05';
        end if;
        return p_options || '{"from": null, "where": null, "partitionBy": null, "start": null}';
    end if;
    if p_options ->> 'partitionBy' !~ c_partition_by then
        raise exception 'partitionBy must be same, data.PATH with up to 16 steps, or '
            'headers.NAME, found %',
            left((p_options -> 'partitionBy')::text, 64)
            using errcode = '22023';
    end if;

    -- 2. Supply the retention.
    if not c_sends_from
        or p_defaults ? 'retention_enabled'
        or p_options -> 'retentionKeepLast' <> 'null'
        or p_options -> 'retentionBytes' <> 'null'
        or p_options ? 'retentionBytes' and p_unasked is not null -- a file sends null by itself
        or exists (
            select
            from unnest(c_retention) as retention (option)
            where p_options -> retention.option is distinct from p_unasked -> retention.option
        )
    then
        return p_options;
    end if;
    if p_is_new then
        v_reader.reads_from := p_options -> 'from';
        select source.*
        into v_giver
        from queen.reader_sources_v1(v_reader) as listed
        join queen.queues source on source.name = listed.stored_name
        where listed.place = 1;
    end if;
    if queen.queue_has_retention_v1(v_giver) is not true then
        return p_options;
    end if;
    return p_options
        || jsonb_build_object(
            'retentionEnabled', v_giver.retention_enabled,
            'retentionSeconds', v_giver.retention_seconds,
            'completedRetentionSeconds', v_giver.completed_retention_seconds,
            'maxWaitTimeSeconds', v_giver.max_wait_time_seconds,
            'retentionKeepLast', v_giver.retention_keep_last,
            'retentionBytes', v_giver.retention_bytes);
end
$$;
