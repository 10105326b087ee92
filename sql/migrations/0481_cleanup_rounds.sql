-- A removal or clear during a cleanup gets another round instead of restarting it.
alter table queen.log_walks add column late_groups text[] not null default '{}', add column late_clear boolean not null default false;
