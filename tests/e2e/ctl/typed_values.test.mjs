// A message about a typed value shows a form that works.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { finish } from './program.mjs';

describe('typed values', () => {
    const c = useQueen();
    /** The groups of `pattern` in the error of a command. @param {string[]} args @param {RegExp} pattern */
    async function suggested(args, pattern, code = 1) {
        const { err } = await finish(c, args, { code });
        return (pattern.exec(err) ?? assert.fail(err)).slice(1);
    }

    it('every option but those of a reading queue suggests a setting that the broker accepts', async () => {
        const queue = unique(), settings = [];
        for (const { name, type, section } of (await c.queen.get('/api/v1/resources/queue-options')).json.options) {
            if (section === 'Reading') continue;
            const wrong = type === 'string' ? 'x'.repeat(600) : '100r/m';
            settings.push(...await suggested(['configure', queue, `${name}=${wrong}`], new RegExp(`For example: (${name}=\\S+), or`)));
        }
        await finish(c, ['configure', queue, ...settings], { warns: true });
        await c.queen.delete(queue);
    });

    it('the API suggests JSON or a duration that it accepts', async () => {
        const queue = unique();
        for (const [name, wrong] of Object.entries({ rateLimit: '100/m', leaseTime: '5M', paused: 'y', task: 7, retentionSinkHoldMaxSeconds: '1D', maxSize: '1k' })) {
            const { json } = await c.queen.post('/api/v1/configure', { queue, options: { [name]: wrong } });
            const suggested = json.error.split(' ').at(-1);
            await c.queen.configure(queue, { [name]: /^\d+d$/.test(suggested) ? suggested : JSON.parse(suggested) });
        }
    });

    it('a number with leading zeros counts as set', async () => {
        const { out } = await finish(c, ['configure', unique(), 'leaseTime=030', 'rateLimit={"messages":"010","perSeconds":1}']);
        assert.match(out, /leaseTime +30 /);
    });

    it('a schedule suggests an expression and a payload that work', async () => {
        const queue = unique(), set = ['schedule', 'set', queue, 'k', '--payload', '1', '--cron'];
        for (const prefix of ['CRON_TZ', 'TZ']) {
            assert.deepEqual(await suggested([...set, `${prefix}=Europe/Rome 0 9 * * *`], /cron "(.*)" with timezone "(.*)"/), ['0 9 * * *', 'Europe/Rome']);
        }
        assert.deepEqual(await suggested([...set, '0 22-2 * * *'], /write (\S+)/), ['22-23,0-2']);
        const [cron] = await suggested([...set, '0 0 9 * * ?'], /example, "(.*)"/);
        const [payload] = await suggested([...set.slice(0, 5), '{a:1}'], /example, '(.*)'/, 2);
        await finish(c, [...set.slice(0, 5), payload, '--cron', cron]);
        await c.queen.delete(queue);
    });
});
