// queenctl work with names, files and results in the forms that editors and scripts give them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { describe, it } from 'node:test';
import { jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { ENCODINGS } from './encodings.mjs';
import { finish } from './program.mjs';
import { startHandler } from './worker.mjs';

describe('queenctl work', { concurrency: 2 }, () => {
    const c = useQueen();
    /** @type {(queue: string, args: string[], options?: object) => Promise<{ err: string }>} */
    const work = (queue, args, options) => finish(c, ['work', queue, '--until-empty', ...args], options);

    it('warns of a list as one name, unless that queue exists', async () => {
        for (const separator of [',', ', ', ' ']) {
            const list = `${unique()}${separator}b`;
            assert.match((await work(list, ['--', 'true'], { code: 2 })).err, /warning: .* one queue, not a list/);
            assert.match((await work(list, ['-g', 'g', '--', 'true'], { warns: true })).err, /warning: .* one queue, not a list/);
        }
        assert.match((await work(`${unique()}\r`, ['-g', 'g', '--', 'true'], { warns: true })).err, /warning: .* Windows line endings/);
        const real = `${unique()},b`;
        await c.queen.push(real, ['x']);
        assert.match((await work(real, ['-g', 'g', '--json', '--', 'cat'])).err, /"x"/);
    });

    it('keeps a result in each encoding as the same value', async (t) => {
        const most = 'x'.repeat(65534);
        const values = [['{"a":"é😀"}\r\n', { a: 'é😀' }], ['done\r\n', 'done'], ['', null], [`"${most}"\r\n`, most]];
        const cases = Object.values(ENCODINGS).flatMap((encode) => values.map(([text, value]) => ({ bytes: encode(String(text)), value })));
        const queue = await jobQueue(c.queen, Object.keys(cases));
        const handler = await startHandler(t, ({ id }, response) => response.end(cases[id].bytes));
        await work(queue, ['--keep-result', '--concurrency', '4', '--post', handler.url]);
        for (const [id, { value }] of Object.entries(cases)) assert.deepEqual((await jobRoutes(c.queen, queue).get(id)).json.result, value, id);
    });

    it('reads a header file in each encoding, and warns of a variable without showing the value', async (t) => {
        const dir = fs.mkdtempSync(`${os.tmpdir()}/headers-`), handler = await startHandler(t);
        t.after(() => fs.rmSync(dir, { recursive: true }));
        const flags = Object.entries(ENCODINGS).flatMap(([name, encode]) => {
            fs.writeFileSync(`${dir}/${name}`, encode(`\r\nX-${name}: private \r\n\r\n`));
            return ['--header', `@${dir}/${name}`];
        });
        const { err } = await work(await jobQueue(c.queen, ['x']), ['--post', handler.url, ...flags, '--header', '\ufeffA: private ${TOKEN}'], { warns: true });
        for (const name of Object.keys(ENCODINGS)) assert.equal(handler.calls[0].headers[`x-${name}`], 'private');
        assert.match(err, /--header A has an unexpanded variable/);
        assert.doesNotMatch(err, /private/);
    });
});
