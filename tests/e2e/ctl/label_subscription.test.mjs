// What queenctl says about a group that pops by labels, and about a misspelt one.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { finish } from './program.mjs';

describe('queenctl and a group that has joined a queue by its labels', () => {
    const c = useQueen({ workers: 1 });
    async function joined() {
        const namespace = unique('n'), queue = `${namespace}.later`;
        await c.queen.popDiscover({ namespace, consumerGroup: 'billing' });
        await c.queen.push(queue, ['m']);
        return queue;
    }

    it('seeks it before its first pop there, and warns of a misspelling', async () => {
        const queue = await joined();
        const seek = (group, flag, options) => finish(c, ['seek', queue, '--group', group, '--to', 'end', flag], options);
        assert.match((await seek('biling', '--dry-run', { warns: true })).err, /no consumer group "biling"/);
        assert.match((await seek('billing', '--yes')).err, /Messages to skip: 1\./);
        assert.deepEqual((await c.queen.get(`/api/v1/consumer-groups?queue=${queue}`)).json.map(({ name }) => name), ['billing']);
    });

    it('warns that unsubscribe leaves it subscribed to the labels', async () => {
        const { err } = await finish(c, ['unsubscribe', await joined(), '--group', 'billing', '--yes'], { warns: true });
        assert.match(err, /warning: the group stays subscribed to this queue's namespace or task/);
    });
});
