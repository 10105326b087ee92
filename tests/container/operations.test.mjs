// The image's other uses: the runners of the shipped files, and the manual's backup and restore.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { scratchDirectory } from '../deploy/lib/setup.mjs';
import { freePort, run } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { Queen } from '../lib/queen.mjs';
import { until } from '../lib/wait.mjs';
import { Container, launcher, makeVolumes, mountImage } from './container.mjs';
import { compose, runnerContainer } from './files.mjs';

/** @param {string} words */
const blockWith = (words) => blocksOf('docs/containers.md').find(({ text }) => text.includes(words)).text;
/** @param {string[]} words */
const quoted = (words) => words.map((word) => `'${word}'`).join(' ');

describe('operations', { timeout: 600000 }, () => {
    const dir = scratchDirectory(), uid = 1000770000, gid = 0;
    let image, server, volumes, oneOff, env, broker, queen;

    async function startBroker() {
        broker = new Container(image, { uid, gid, volumes, env });
        await broker.logged(/Queen is up/);
    }

    /** Runs a block of the manual. The caller stops and starts the broker. @param {string} block */
    async function runBlock(block) {
        const exec = broker.child.exitCode === null ? quoted(await broker.entry()) : 'false';
        const launch = quoted(launcher(image, { uid, gid, env, volumes: { ...oneOff, data: volumes.data } }));
        return run('bash', ['-ec', `docker() {
            case $* in
            'compose exec -T queen '*) ${exec} "\${@:5}" ;;
            'compose run --rm -T queen '*) ${launch} "\${@:6}" ;;
            'compose stop queen' | 'compose start queen') ;;
            *) false ;;
            esac
        }\n${block}`], { cwd: dir });
    }

    before(async () => {
        [image, server, volumes, oneOff] = await Promise.all([mountImage(), startPostgres(), makeVolumes(gid), makeVolumes(gid)]);
        env = { QUEEN_DATABASE_URL: databaseUrl([server]), QUEEN_PORT: await freePort(), QUEEN_BIND: '127.0.0.1' };
        queen = new Queen({ url: `http://127.0.0.1:${env.QUEEN_PORT}` });
        await startBroker();
    });
    after(async () => {
        queen.close();
        await broker.stop('SIGKILL');
        await Promise.all([image.remove(), server.remove(), volumes.remove(), oneOff.remove()]);
        fs.rmSync(dir, { recursive: true });
    });

    it("has tools that suit the Compose file's server", async () => {
        const [, version] = /ok: +backup: .*pg_dump (\d+)/.exec(await broker.exec('sh', '-c', 'queenctl doctor || true'));
        assert.ok(Number(version) >= Number(compose.services.postgres.image.split(':')[1]), version);
        assert.equal(await broker.exec('queenctl', 'pg', 'psql', '-Atc', 'select 7'), '7\n');
    });

    it('backs up and restores as the manual says, twice', async () => {
        for (const queue of ['first', 'second']) {
            await queen.push(queue, ['kept']);
            assert.match(await runBlock(blockWith('queen backup')), /backed up/);
            await queen.push(queue, ['undone']);
            assert.equal(await broker.stop('SIGTERM'), 0);
            fs.rmSync(`${volumes.data}/queen.dump`);
            assert.match(await runBlock(blockWith('queen restore')), /restored: /);
            await startBroker();
            await queen.take(queue, ['kept'], { batch: 10 });
        }
    });

    const dotEnv = Object.fromEntries(blockWith('COMPOSE_PROFILES').trim().split('\n').map((line) => line.split('=')));
    const interpolate = (/** @type {string} */ word) => word.replace(/\$\{(\w+):-(.*)\}/, (_, name, fallback) => dotEnv[name] ?? fallback);
    for (const [file, command, { QUEENCTL_URL }] of [
        ['compose.yaml', compose.services.runner.command.map(interpolate), compose.services.runner.environment],
        ['kubernetes.yaml', runnerContainer.command, Object.fromEntries(runnerContainer.env.map(({ name, value }) => [name, value]))],
    ]) {
        it(`the runner of ${file} posts a job, and finishes it after SIGTERM`, async (t) => {
            const handler = http.createServer().listen(0, '127.0.0.1');
            await once(handler, 'listening');
            await broker.exec('queenctl', 'configure', 'mail', 'profile=jobs');
            const runner = new Container(image, {
                uid: 10001, gid, volumes: oneOff,
                env: { QUEENCTL_URL: QUEENCTL_URL.replace('queen:6632', queen.url.host), QUEENCTL_WORK_SECRET: `whsec_${'A'.repeat(32)}` },
            }, command.map((word) => word.replace(/[\w.]+:8080/, `127.0.0.1:${handler.address().port}`)));
            t.after(async () => {
                await runner.stop('SIGKILL');
                handler.close();
            });
            const posted = Promise.race([once(handler, 'request'), runner.ended.then(() => assert.fail(runner.stderr))]);
            await queen.push('mail', [file]);
            const [request, response] = await posted;
            assert.deepEqual([request.url, JSON.parse(await readText(request))], ['/jobs/mail', { t: file }]);
            assert.match(request.headers['webhook-signature'], /^v1,/);
            const printed = runner.stderr, ended = runner.stop('SIGTERM');
            await until(() => runner.stderr !== printed, 'the runner announces its stop');
            response.end();
            assert.equal(await ended, 0);
            assert.match(runner.stderr, new RegExp(`^completed ${file}`, 'm'));
        });
    }
});
