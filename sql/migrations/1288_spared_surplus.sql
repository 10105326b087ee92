-- The keeper looks at each partition that is spared already.
alter table queen.log_spared add column has_surplus boolean not null default true;
create index log_spared_surplus on queen.log_spared (partition_id) where has_surplus;
