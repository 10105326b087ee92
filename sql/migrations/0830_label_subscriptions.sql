-- schema.sql describes what is new.
create table queen.label_subscriptions (
    key bytea primary key,
    tenant text not null,
    namespace text not null,
    task text not null,
    consumer_group text not null,
    claim jsonb,
    subscription_mode text not null,
    subscription_timestamp timestamptz not null,
    epoch bigint
);
create index label_subscriptions_labels on queen.label_subscriptions (tenant, namespace, task);
create index label_subscriptions_group on queen.label_subscriptions (consumer_group);

alter table queen.consumer_groups_metadata
    add column by_labels boolean,
    add column sought_from timestamptz;
