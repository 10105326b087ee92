// Stored dead letters.
import { earlier, partitionsOf, rowsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

/* {offset, hasPayload} of each dead letter. */
export const storedDeadLetters = async (instance, queue) => JSON.parse(await instance.psql(`select coalesce(json_agg(d), '[]')
    from (select "offset", payload is not null as "hasPayload" from queen.log_dlq where partition_id in ${partitionsOf(queue)}) d`));

/* A Buffer for each payload. */
export const letterBytes = async (instance, scope) => (await rowsOf(instance,
    `select encode(payload, 'hex') as hex from queen.log_dlq where partition_id in ${partitionsOf(scope)} and payload is not null`)).map(({ hex }) => Buffer.from(hex, 'hex'));

/* Further letters of the partition's first message, whose id is "a". */
export const addLetters = (instance, { partitionId }, group, { count = 1, payload = null, inSeconds = 0 } = {}) => instance.psql(`
    insert into queen.log_dlq (partition_id, consumer_group, "offset", transaction_id, payload, error, failed_at)
    select ${literal(partitionId)}, ${literal(group)}, 0, 'a', ${literal(payload)}, 'x', now() + interval '${inSeconds} s' from generate_series(1, ${count})`);

/* Letters of the group "g" whose offsets and payloads are 1 to count. The first is the newest. */
export const addNumberedLetters = (instance, queue, count) => instance.psql(`
    insert into queen.log_dlq (partition_id, consumer_group, "offset", payload, error, failed_at)
    select p.id, 'g', n, n::text::bytea, 'boom', now() - n * interval '1 ms' from ${partitionsOf(queue)} as p, generate_series(1, ${count}) as n`);

/* Gives the letters the offsets that the upgrade of old retries chooses when their partition is gone. */
export const orphanLetters = (instance, scope) => instance.psql(
    `update queen.log_dlq set "offset" = "offset" + (1::bigint << 52) where partition_id in ${partitionsOf(scope)}`);

/* Gives the letters from an offset on a number of so many digits, and takes the payloads of the others. */
export const replaceLetterPayloads = (instance, scope, { from = null, digits = 0 } = {}) => instance.psql(
    `update queen.log_dlq set payload = case when "offset" >= ${from} then repeat('1', ${digits})::bytea end where partition_id in ${partitionsOf(scope)}`);

export const ageLetters = (instance, scope, interval, column = 'created_at') =>
    instance.psql(`update queen.log_dlq set ${earlier(interval, column)} where partition_id in ${partitionsOf(scope)}`);

export const lockLetterSql = (id) => `select from queen.log_dlq where id = ${literal(id)} for update`;

/* How many replays are remembered, so that a second one pushes no copy. */
export const replayRecordCount = async (instance, scope) => Number(await instance.psql(`select count(*) from queen.dlq_copies where partition_id in ${partitionsOf(scope)}`));
