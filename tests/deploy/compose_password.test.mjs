// The manual's Compose block keeps the password that PostgreSQL's volume has.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const block = blocksOf('docs/containers.md').find(({ text }) => text.includes('docker compose up --build')).text;
const command = block.split('\n').find((line) => line.includes('POSTGRES_PASSWORD'));

for (const earlier of ['', 'RUNNER_QUEUE=mail']) {
    it(`a second run keeps the password, after ${earlier || 'no .env'}`, async (t) => {
        const cwd = scratchDirectory(), paste = () => run('sh', ['-c', `${command}\ncat .env`], { cwd });
        t.after(() => fs.rmSync(cwd, { recursive: true }));
        if (earlier) fs.writeFileSync(`${cwd}/.env`, earlier);
        const written = await paste();
        assert.equal(await paste(), written);
        assert.match(written, new RegExp(`^${earlier}\nPOSTGRES_PASSWORD=[0-9a-f]{32}\n$`));
    });
}

it('compose.yaml shows the same command', () => {
    assert.ok(fs.readFileSync(`${checkout}/deploy/container/compose.yaml`, 'utf8').includes(command));
});
