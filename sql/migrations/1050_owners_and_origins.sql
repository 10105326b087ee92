-- commits with the functions
-- schema.sql describes what is new.
alter table queen.log_timers add column owner text;

create table queen.reader_origins (
    reader_id uuid not null references queen.queues on delete cascade,
    source text not null,
    moves_named boolean not null,
    moves_default boolean not null,
    primary key (reader_id, source)
);
create index reader_origins_source on queen.reader_origins (source);

-- The rule is that of reader_origins_add_v1, which may not exist yet.
insert into queen.reader_origins (reader_id, source, moves_named, moves_default)
select reader.id, source.name, not placement.keeps, not placement.keeps or placement.spreads
from queen.queue_sources link
join queen.queues reader on reader.id = link.reader_id
join queen.queues source on source.id = link.source_id
cross join lateral (
    select coalesce(
               reader.reads_partition_by = 'same',
               case
                   when reader.spread > 0 then reader.profile is distinct from 'jobs'
                   else reader.lease_scope is distinct from 'message'
               end) as keeps,
           (reader.spread > 0 or reader.lease_scope = 'message') is true as spreads
) as placement;
