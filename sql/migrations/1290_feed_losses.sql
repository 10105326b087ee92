-- commits with the functions
-- schema.sql describes what is new.
alter table queen.feed_states add column server jsonb, add column cuts_from xid8;
create table queen.feed_gaps (
    tenant uuid not null,
    before_position bigint not null,
    after_position bigint not null,
    after_ts timestamptz not null,
    primary key (tenant, before_position)
);

alter table queen.log_deleted_queues add column feed_namespace text;
alter table queen.feed_cuts
    alter column partition_id drop not null,
    alter column before_offset drop not null,
    add column from_offset bigint,
    add column queue text,
    add column namespace text,
    add column writer xid8;
drop index queen.feed_cuts_tenant;
create index feed_cuts_writer on queen.feed_cuts (tenant, writer);
create table queen.feed_losses (
    tenant uuid not null,
    queue text not null,
    namespace text not null,
    first_position bigint not null,
    last_position bigint not null,
    last_ts timestamptz not null,
    primary key (queue, namespace, tenant)
);
create index feed_losses_order on queen.feed_losses (tenant, last_position);

-- Earlier deletions have left no record.
insert into queen.feed_losses (tenant, queue, namespace, first_position, last_position, last_ts)
select tenant, '', '', 1, last_position, resolved_at
from queen.feed_states
where last_position > 0;
