// What the keeper records about reading queues.
import fs from 'node:fs';
import { literal } from './sql.mjs';

/* Why a keeper last failed to copy into the reader, as "obstacle: detail"; empty if none has. */
export const lastObstacle = (instance, reader) => instance.psql(`select concat_ws(': ', link.obstacle, link.obstacle_detail)
    from queen.queue_sources link join queen.queues reader on reader.id = link.reader_id where reader.name = ${literal(reader)}`);

/* Gives a reader options that configure refuses, as an earlier release has stored them. */
export const storeReaderOptions = (instance, reader, { where, partitionBy }) =>
    instance.psql(`update queen.queues set reads_where = ${literal(where)}, reads_partition_by = ${literal(partitionBy)} where name = ${literal(reader)}`);

/* Replaces a condition in these queues and their filtered groups by one as 2.0.0 has stored it, and runs the migration that quotes its steps. */
export function storeConditionsAndUpgrade(instance, queues, replaced, condition) {
    const migration = fs.readFileSync(new URL('../../../sql/migrations/1295_quoted_steps.sql', import.meta.url), 'utf8');
    const names = queues.map(literal), json = (text) => literal(JSON.stringify(text));
    return instance.psql(`set search_path = queen;
        update queues set reads_where = ${literal(condition)}, reads_from = replace(reads_from::text, ${json(replaced)}, ${json(condition)})::jsonb
        where reads_where is not null and (name in (${names}) or filter_of in (select id from queues where name in (${names})));
        ${migration}
        reset search_path`);
}
