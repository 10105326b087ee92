// The data that no release writes yet. A restart keeps its checks working until upgrade.test.mjs can run them.
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { Queen } from '../../lib/queen.mjs';
import { RELEASES } from '../../lib/release.mjs';
import { queen, SECOND_RELEASE_SETTINGS, useClient } from './upgrade_data/client.mjs';
import { DATA_BY_RELEASE } from './upgrade_data/index.mjs';

for (const stored of DATA_BY_RELEASE.slice(RELEASES.length)) {
    describe('a restart of the current version keeps', () => {
        const checks = {};

        before(async () => {
            useClient(new Queen(await startInstance({ workers: 1, env: { ...SECOND_RELEASE_SETTINGS, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } })));
            for (const [name, write] of Object.entries(stored)) checks[name] = await write();
            await queen.instance.down();
            await queen.instance.up();
        }, { timeout: 600000 });

        after(async () => {
            queen?.close();
            await queen?.instance.stop();
        });

        for (const name of Object.keys(stored)) it(name, () => checks[name]());
    });
}
