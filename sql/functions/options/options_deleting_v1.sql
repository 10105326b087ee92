-- options_deleting_v1: the options by which a queue deletes messages that no group has read.
create or replace function queen.options_deleting_v1()
returns text[]
language sql immutable
as $$
    select array[
        'retentionEnabled', 'retentionSeconds', 'retentionBytes', 'maxWaitTimeSeconds',
        'retentionKeepLast'
    ];
$$;
