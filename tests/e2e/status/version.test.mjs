// The version is defined once, and every program and the changelog agree with it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout, run } from '../../lib/instance.mjs';
import { useQueen } from '../../lib/queen.mjs';

const read = (file) => fs.readFileSync(path.join(checkout, file), 'utf8');
const [, version] = /QUEEN_VERSION "(.*)"/.exec(read('app/base/version.h'));

describe('the version', () => {
    const c = useQueen();

    it('is the newest in the changelog', () => assert.equal(/^## (.*)/m.exec(read('docs/changelog.md'))[1], version));

    it('is reported by /health and by each program', async () => {
        assert.equal((await c.queen.get('/health')).json.version, version);
        for (const program of ['queenctl', 'queen-worker', 'queen-flusher', 'queen-keeper', 'queen-pool']) {
            assert.equal(await run(path.join(checkout, 'build/bin', program), ['--version']), `${program} ${version}\n`);
        }
    });
});
