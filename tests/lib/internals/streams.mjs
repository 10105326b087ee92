// The stored state of stream queries.
import { literal } from './sql.mjs';

/* The values of a query's state, in all partitions. */
export const streamStateValues = async (instance, queryId) =>
    JSON.parse(await instance.psql(`select coalesce(json_agg(value::json), '[]') from queen.stream_state where query_id = ${literal(queryId)}`));

/* Adds the keys 1 to count. */
export const addStreamState = (instance, queryId, partitionId, count) => instance.psql(`
    insert into queen.stream_state (query_id, partition_id, key, value, updated_at)
    select ${literal(queryId)}, ${literal(partitionId)}, n, '1', now() from generate_series(1, ${count}) n`);

export const ageStreamState = (instance, partitionId, days) =>
    instance.psql(`update queen.stream_state set updated_at = now() - interval '${days} days' where partition_id = ${literal(partitionId)}`);
