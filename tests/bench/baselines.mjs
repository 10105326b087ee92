// What to compare with, measured on the same machine in the same run: nginx alone, nginx with a FastCGI
// worker that does nothing, and a SKIP LOCKED table queue in SQL.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { run } from '../lib/instance.mjs';
import { ceiling } from './ceiling.mjs';
import { middle, onInstance } from './measure.mjs';
import { line, note } from './report.mjs';

note('Baselines', `The table queue speaks to PostgreSQL without HTTP. It is one table with \`for update skip locked\`, and does what
pgmq's send_batch, read and delete do. It has the number of clients that suits it best.`);

/* A line of the page; returns the rate. */
function baseline(what, rate) {
    line('Baselines', ['what', 'per second'], [what, Math.round(rate)]);
    return rate;
}

/* Scripts a second. variables: of the script, sent with its statements. */
async function pgbench(instance, clients, seconds, script, variables = {}) {
    const file = path.join(os.tmpdir(), `queen-${process.pid}.sql`);
    fs.writeFileSync(file, script);
    try {
        const options = ['-n', '-M', 'prepared', '-f', file, '-c', clients, '-j', 2, '-T', seconds, ...Object.entries(variables).flatMap(([name, value]) => ['-D', `${name}=${value}`])];
        const out = await run('pgbench', [...options, '-h', path.join(instance.runDir, 'postgres'), '-U', 'queen', 'queen'].map(String));
        return Number(/tps = ([\d.]+) \(without/.exec(out)[1]);
    } finally {
        fs.rmSync(file);
    }
}

/* The table queue: what pgmq's send_batch, read and delete do, without the functions around it. */
const message = JSON.stringify({ t: 1234567890, f: 'x'.repeat(100) });
const messages = (n) => `{${Array(n).fill(JSON.stringify(message)).join(',')}}`;
const send = 'insert into baseline.queue (message) select unnest(:messages::jsonb[]) returning id;\n';
const readDelete = (n) => `with m as (select id from baseline.queue where vt <= clock_timestamp() order by id limit ${n} for update skip locked),
  u as (update baseline.queue q set vt = clock_timestamp() + interval '30 seconds', read_ct = read_ct + 1 from m where q.id = m.id returning q.id, q.message)
  select array_agg(id) as ids, string_agg(message::text, ',') as messages from u \\gset
delete from baseline.queue where id = any (:ids::bigint[]);\n`;

/* Each the middle of three: {send100, read1, read100: messages a second of the table queue}. */
function sqlBaselines(seconds) {
    return onInstance({}, async (instance) => {
        const rate = async (what, clients, size, ...script) =>
            baseline(`${what}, ${clients} clients`, size * (await middle(() => pgbench(instance, clients, seconds, ...script), Number)));
        const fill = async (n) => {
            await instance.psql(`truncate baseline.queue; insert into baseline.queue (message) select '${message}' from generate_series(1, ${n})`);
            await instance.psql('vacuum analyze baseline.queue');
        };
        await instance.psql('create schema baseline');
        await instance.psql(`create table baseline.queue (id bigserial primary key, read_ct int not null default 0, vt timestamptz not null default clock_timestamp(), message jsonb not null);
            create index on baseline.queue (vt);`);
        await rate('table queue, send 1', 64, 1, send, { messages: messages(1) });
        const send100 = await rate('table queue, messages, send 100', 8, 100, send, { messages: messages(100) });
        await fill(100000 * seconds);
        const read1 = await rate('table queue, read and delete 1', 16, 1, readDelete(1));
        await fill(600000 * seconds);
        const read100 = await rate('table queue, messages, read and delete 100', 8, 100, readDelete(100));
        return { send100, read1, read100 };
    });
}

export async function baselines(seconds) {
    return { nullFcgi: await ceiling({ seconds }), ...(await sqlBaselines(seconds)) };
}
