// A run without reports means something only if the instances run the sanitized programs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { useQueen } from '../lib/queen.mjs';

const c = useQueen();

it('the programs have both sanitizers, and know where to report', () => {
    for (const kind of ['worker', 'flusher', 'keeper']) {
        const read = (name) => fs.readFileSync(`/proc/${c.instance.pids()[kind][0]}/${name}`);
        for (const symbol of ['__asan_init', '__ubsan_handle']) assert.ok(read('exe').includes(symbol), `${kind}: ${symbol}`);
        assert.ok(read('environ').includes(`ASAN_OPTIONS=${process.env.ASAN_OPTIONS}`), kind);
    }
});
