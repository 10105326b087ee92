// An operator's nginx, for the files that Queen ships to be included.
import fs from 'node:fs';
import { freePort } from '../../lib/instance.mjs';
import { serverDirectory, spawnServer } from '../../lib/postgres.mjs';
import { until } from '../../lib/wait.mjs';
import { curl } from './setup.mjs';

/* httpBlock(address) returns what stands in the http block. Resolves to {url, stop()}. */
export async function startOwnNginx(httpBlock) {
    const dir = serverDirectory(), address = `127.0.0.1:${await freePort()}`;
    fs.writeFileSync(`${dir}/nginx.conf`, `daemon off; master_process off; pid nginx.pid; events { }
        http {
            access_log off;
            ${['client_body', 'fastcgi', 'proxy', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
            ${httpBlock(address)}
        }`);
    const nginx = spawnServer('nginx', ['-e', 'stderr', '-p', dir, '-c', `${dir}/nginx.conf`], `${dir}/log`);
    const url = `http://${address}`;
    const stop = () => nginx.kill().then(() => fs.rmSync(dir, { recursive: true }));
    try {
        await until(async () => (await curl(url)).status !== 0, () => fs.readFileSync(`${dir}/log`, 'utf8'));
    } catch (error) {
        await stop();
        throw error;
    }
    return { url, stop };
}
