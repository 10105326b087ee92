// The plans of the statements that a load runs most, as auto_explain logs them: build/plans.md.
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from '../lib/instance.mjs';
import { asArguments, generate, onInstance } from './measure.mjs';

const settings = { log_analyze: 'on', log_buffers: 'on', log_nested_statements: 'on', sample_rate: '0.1', log_min_duration: '0' };

/* The server's log of some seconds of load, a tenth of its statements with their plans. */
function logged(env) {
    return onInstance({ env, modules: ['auto_explain'] }, async (instance) => {
        const run = (seconds) => generate(asArguments({ port: instance.port, prefix: 'plans', scenario: 'cycle', queues: 100, partitions: 10, rate: 1000, seconds }));
        await run(3); // tables and cached plans are those of a running system
        await instance.psql('vacuum analyze');
        for (const [name, value] of Object.entries(settings)) await instance.psql(`alter system set auto_explain.${name} = ${value}`);
        await instance.psql('select pg_reload_conf()');
        await run(3);
        return instance.log('postgres');
    });
}

const HEAD = String.raw`^\S+ \S+ \S+ \[(\d+)\] \S+ `; // of a line of the log; further lines of an entry begin with a tab
const ENTRY = new RegExp(String.raw`${HEAD}LOG: {2}duration: (?<ms>[\d.]+) ms {2}plan:\n(?<text>(?:\t.*\n)+)${HEAD.replace(String.raw`(\d+)`, String.raw`\1`)}CONTEXT: {2}(?<context>.*\n(?:\t.*\n)*)`, 'gm');
const FUNCTION = /PL\/pgSQL function (\w+)\(.*?\) line (\d+)|SQL function "(\w+)" statement (\d+)/;

/* Map of place, "log_pop_take_v1, line 60", to [{ms, plan}]. */
function collect(found, log) {
    for (const { groups } of log.matchAll(ENTRY)) {
        const [, name, number, sqlName, sqlNumber] = FUNCTION.exec(groups.context) ?? [];
        const place = name ? `${name}, line ${number}` : `${sqlName}, statement ${sqlNumber}`;
        // The text of the statement stands before the plan, whose first line is the first with a cost.
        const lines = groups.text.split('\n').map((line) => line.slice(1));
        const plan = lines.slice(lines.findIndex((line) => /\(cost=.*\(actual/.test(line))).join('\n').trimEnd();
        if (!plan.includes('Buffers:')) continue; // touches no table
        if (!found.has(place)) found.set(place, []);
        found.get(place).push({ ms: Number(groups.ms), plan });
    }
    return found;
}

export async function plans() {
    const found = collect(collect(new Map(), await logged({})), await logged({ QUEEN_ACK_REGISTRY: '0' }));
    const hot = [...found].filter(([, list]) => list.length >= 20).sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }));
    if (hot.length === 0) throw new Error('no plans in the log of PostgreSQL');
    console.log(`plans of ${hot.length} statements`);
    const sections = hot.map(([place, list]) => {
        const { ms, plan } = list.sort((a, b) => a.ms - b.ms)[list.length >> 1];
        return `## ${place}\n\n${list.length} seen; the one in the middle took ${ms} ms:\n\n\`\`\`\n${plan}\n\`\`\`\n`;
    });
    fs.writeFileSync(path.join(checkout, 'build', 'plans.md'), `# Plans of the hot statements

Written by \`QUEEN_BENCH_ONLY=plans make bench\`: a tenth of what PostgreSQL ran for 1,000 msg/s through 100 queues with 10 partitions each (push, pop, ack; once more
with \`QUEEN_ACK_REGISTRY=0\`), explained while it ran. A statement is named by its function, which is in \`sql/functions/\`, and the line
counted from its \`as $$\`. Those seen less than 20 times are left out.

${sections.join('\n')}`);
}
