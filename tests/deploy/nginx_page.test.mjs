// Runs the blocks of docs/nginx.md, on an installation under another PREFIX and with Debian's nginx.conf.
// nginx_locations.test.mjs runs the example of access rules, and sign_on.test.mjs those of sign-on.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import YAML from 'yaml';
import { checkout, freePort, run, signal } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { until } from '../lib/wait.mjs';
import { assertRoundTrip, curl, isRoot, scratchDirectory } from './lib/setup.mjs';

const address = `127.0.0.1:${await freePort()}`, fastcgiPort = await freePort();

describe('the page on nginx', { skip: !isRoot }, () => {
    const prefix = scratchDirectory(), site = `${prefix}/etc/nginx`, url = `http://${address}/mq`;
    const env = { PATH: `${prefix}/bin:${process.env.PATH}:/usr/sbin` };
    const nginxCommand = `nginx -e stderr -c ${site}/nginx.conf`;
    const blocks = blocksOf('docs/nginx.md'), unused = new Set(blocks), children = [];
    const shell = (text) => run('bash', ['-ec', text], { env, cwd: '/' });
    const cluster = (action) => shell(`runuser -u queen -- ${prefix}/lib/queen/private-postgres.sh ${action} ${prefix}/var/lib/queen`);
    const healthy = () => until(async () => (await curl(`${url}/health`)).status === 200, () => children.map(({ output }) => output).join(''));

    /* The first block that matches, with this test's paths and ports. */
    function block(pattern) {
        const found = blocks.find(({ text }) => pattern.test(text));
        unused.delete(found);
        return found.text.replaceAll('127.0.0.1:8090', address).replaceAll(/(?<=-p |1:)9632/g, fastcgiPort)
            .replaceAll(/\/usr\b|(?=\/etc\/|\/run\/queen)/g, prefix)
            .replace('nginx -t && systemctl reload nginx', `${nginxCommand} -t 2>&1 && ${nginxCommand} -s reload`);
    }

    function start(command) {
        const child = spawn('bash', ['-ec', command], { env, cwd: '/', detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
        const ended = once(child, 'close');
        const started = {
            output: '',
            async stop() {
                children.splice(children.indexOf(started), 1);
                signal([-child.pid], 'SIGTERM');
                await ended;
            },
        };
        for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => started.output += data);
        children.push(started);
        return started;
    }

    /* Runs a block that reloads nginx, and waits until the old processes have ended. */
    async function reload(pattern) {
        const master = Number(fs.readFileSync(`${site}/nginx.pid`, 'utf8'));
        const processes = () => fs.readFileSync(`/proc/${master}/task/${master}/children`, 'utf8').match(/\d+/g) ?? [];
        await until(() => processes().length > 0, "nginx's processes");
        const old = processes();
        assert.doesNotMatch(await shell(block(pattern)), /\[warn\]/);
        await until(() => !processes().some((pid) => old.includes(pid)), 'the reload');
    }

    before(async () => {
        await shell(block(/^make/).replaceAll(/^make/gm, `make -C ${checkout} --old-file=all`));
        fs.mkdirSync(`${site}/conf.d`, { recursive: true });
        fs.writeFileSync(`${site}/nginx.conf`, fs.readFileSync('/etc/nginx/nginx.conf', 'utf8')
            .replace(/\/etc\/nginx(?=\/conf\.d|\/sites-enabled)|\/var\/log\/nginx|\/run(?=\/nginx\.pid)/g, site));
        start(`${nginxCommand} -g 'daemon off;'`);
        await until(() => fs.statSync(`${site}/nginx.pid`, { throwIfNoEntry: false })?.size > 0, 'nginx');
    });
    after(async () => {
        await Promise.all([...children].map((child) => child.stop()));
        await shell('queen down');
        await cluster('stop');
        fs.rmSync(prefix, { recursive: true });
    });

    it('leads to a running consumer, twice', async () => {
        fs.writeFileSync(`${site}/conf.d/shop.conf`, block(/^server/));
        for (let i = 0; i < 2; i++) {
            assert.doesNotMatch(await shell(block(/queen up/)), /\bmake\b/);
            await reload(/^ln/);
            const consumer = start(block(/consumer\.mjs/));
            await until(() => /completed/.test(consumer.output), () => consumer.output);
            await consumer.stop();
            assert.match(await shell(block(/scale/)), /^healthy/m);
        }
        for (const queue of ['a/b', 'a%2Fb', 'https://a/?b#c', 'index.php']) await assertRoundTrip(url, queue);
        assert.match((await curl(url, '-L')).text, /<title>Queen/);
    });

    it('is told to reload nginx by an upgrade', async () => {
        assert.match(await shell('queen upgrade'), /^Reload your nginx/m);
    });

    it('gives Prometheus the right address', async () => {
        const [job] = YAML.parse(block(/scrape_configs/)).scrape_configs;
        assert.match((await curl(`http://${job.static_configs[0].targets[0]}${job.metrics_path}`)).text, /^queen_http_route_requests_total/m);
    });

    it('starts the programs by hand, on a unix socket and over TCP', async () => {
        await shell('queen down');
        await cluster('start');
        fs.appendFileSync(`${prefix}/etc/queen/queen.env`, `QUEEN_DATABASE_URL=host=${prefix}/var/lib/queen/postgres user=queen dbname=queen\n`);
        for (let i = 0; i < 2; i++) await shell(block(/queenctl migrate/));
        const [pool] = block(/queen-flusher/).trim().split('\n').map(start);
        await healthy();
        await assertRoundTrip(url, 'socket');

        await shell('queen drain');
        await pool.stop();
        start(block(/-p 9632/));
        fs.writeFileSync(`${site}/conf.d/shop.conf`, block(/^upstream/) + block(/^server/).replace('queen_workers', 'queen_tcp'));
        await reload(/^nginx -t/);
        await healthy();
        assert.match(await shell(block(/scale/)), /^healthy/m);
        await assertRoundTrip(url, 'tcp');
        assert.match(await shell('queenctl doctor'), /^ok: +socket: +TCP at 127/m);
    });

    it('has no other block', () => {
        assert.deepEqual([...unused].filter(({ text }) => !text.includes('QUEEN_ROLE')), []);
    });
});
