-- NULL: the group was registered by a transaction's positions, and its first pop will choose the policy.
alter table queen.consumer_groups_metadata alter column conflation drop not null;
