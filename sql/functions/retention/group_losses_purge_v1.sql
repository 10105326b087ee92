-- group_losses_purge_v1: forgets the losses of deleted groups, and those of group 0 that are no
-- longer reported.
--
-- Tables:     group_losses (delete), log_groups (read)
-- Locks:      the rows deleted, SKIP LOCKED
create or replace function queen.group_losses_purge_v1()
returns void
language sql
as $$
    delete from queen.group_losses gone
    where gone.ctid = any (array(
                  select loss.ctid
                  from queen.group_losses loss
                  where case
                            when loss.group_id = 0 then not queen.loss_is_recent_v1(loss.lost_at)
                            else not exists (
                                    select
                                    from queen.log_groups reader
                                    where reader.id = loss.group_id
                                )
                        end
                  for update skip locked
              ));
$$;
