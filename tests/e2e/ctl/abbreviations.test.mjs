// An abbreviation of an option keeps its meaning. abbreviations.txt lists the shortest of each.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { SECRET } from '../../lib/tokens.mjs';
import { finish } from './program.mjs';

const commands = fs.readFileSync(new URL('abbreviations.txt', import.meta.url), 'utf8').match(/^[^#\n].*/gm).map((line) => {
    const [command, options] = line.split(': ');
    return { words: command.split(' '), options: options.split(' ').map((text) => ({ shortest: text.split('[')[0], name: text.replace(/[[\]]/g, '') })) };
});
const names = [...new Set(commands.flatMap(({ options }) => options.map(({ name }) => name)))];
const ctl = (args, options) => finish({ instance: { url: '' } }, args, options);

/* The shortest, and each longer one that also fits another option of any command. */
const abbreviationsOf = ({ shortest, name }) => [...name].map((_, i) => name.slice(0, i + 1))
    .filter((start) => start === shortest || (start.length > shortest.length && names.some((other) => other !== name && other.startsWith(start))));

describe('abbreviated options', () => {
    for (const { words, options } of commands) {
        it(`keep their meaning in ${words.join(' ')}`, async () => {
            for (const option of options) {
                for (const start of abbreviationsOf(option)) {
                    const { err } = await ctl([...words, `--${start}=`], { code: 2 });
                    assert.match(err.split('\n')[0], new RegExp(`^queenctl: --${option.name} (is empty|takes no value)$`));
                }
            }
        });
    }

    it('are listed for every HTTP command and every option in the help', async () => {
        const all = (await ctl(['--help'])).out.match(/(?<=^ {2})[a-z][a-z-]+/gm);
        for (const command of all.slice(0, all.indexOf('status'))) {
            const listed = commands.filter(({ words }) => words[0] === command).flatMap(({ options }) => options.map(({ name }) => `--${name}`));
            assert.deepEqual((await ctl([command, '--help'])).out.match(/--[a-z][a-z-]*/g).filter((name) => !listed.includes(name)), [], command);
        }
    });

    it('keep their meaning in token', async () => {
        const tenant = '11111111-1111-4111-8111-111111111111', env = { JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', JWT_QUEUES_CLAIM: 'queues' };
        const { out } = await ctl(['token', '--r', 'read-only', '--s', 'ada', '--tt', '1h', '--q', 'mail', '--te', tenant], { env, warns: true });
        const claims = JSON.parse(Buffer.from(out.split('.')[1], 'base64url'));
        assert.deepEqual([claims.role, claims.sub, claims.exp - claims.iat, claims.queues, claims.tenant], ['read-only', 'ada', 3600, ['mail'], tenant]);
    });

    it('are refused if they fit several options of one release, or name one that the command lacks', async () => {
        for (const args of [['queues', '--t', 'x'], ['work', 'q', '--c', '5', '--', 'true'], ['search', '--te', 'x'], ['push', 'q', '--d', '5'], ['push', 'q', '--from', '2020-01-01']]) {
            assert.match((await ctl(args, { code: 2 })).err, /has no option|does not take/);
        }
    });
});
