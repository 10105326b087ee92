// Pushes from SQL that the keeper has not yet appended.
import { earlier } from './partitions.mjs';

export const outboxIsEmpty = async (instance) => await instance.psql('select count(*) from queen.outbox') === '0';

export const ageOutboxSql = (interval) => `update queen.outbox set ${earlier(interval, 'pushed_at')}`;

/* Reads the outbox as a keeper that knows no delays. */
export const READ_OUTBOX = 'select from queen.outbox_read_v1(p_most_rows => 1000, p_most_bytes => 8 << 20)';
