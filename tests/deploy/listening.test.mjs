// Queen listens on loopback, and beyond it only with tokens or JWT_ENABLED=false. An upgrade checks that first.
// Whatever could listen on other addresses runs in a network namespace of this file's own.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, startInstance } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const SCRIPT = `${checkout}/deploy/queen.sh`;
const SECRET = 'x'.repeat(32);
const REFUSAL = /QUEEN_BIND=\S+ .*JWT_SECRET.*JWT_ENABLED=false/;
const PATH = `${process.env.PATH}:/usr/sbin`;
const dir = scratchDirectory();
after(() => fs.rmSync(dir, { recursive: true }));

/** @param {string[]} command @param {NodeJS.ProcessEnv} env */
function outcome([program, ...args], env) {
    const options = { env: { PATH, ...env }, encoding: 'utf8', timeout: 120000 };
    const { status, stdout, stderr } = spawnSync(program, args, options);
    return { status, text: stdout + stderr };
}

/** @param {ReturnType<typeof outcome>} result @param {RegExp} reason */
function assertRefused({ status, text }, reason = REFUSAL) {
    assert.match(text, reason);
    assert.equal(status, 1, text);
}

describe('queenctl check', () => {
    const check = (env) => outcome([`${checkout}/build/bin/queenctl`, 'check', '--values-only'], env);

    it('refuses an address beyond loopback without tokens', () => {
        for (const QUEEN_BIND of ['0.0.0.0', '::', '192.0.2.1', '127.0.0.1,::', 'mq.example']) {
            assertRefused(check({ QUEEN_BIND }));
            assertRefused(check({ QUEEN_BIND, JWT_ENABLED: '' }));
        }
    });

    it('accepts loopback, a key and JWT_ENABLED=false, without a warning', () => {
        fs.writeFileSync(`${dir}/secret`, SECRET);
        const loopback = ['', '127.0.0.1', '127.1.2.3,::1', 'localhost'].map((QUEEN_BIND) => ({ QUEEN_BIND }));
        const open = [
            { JWT_SECRET: SECRET },
            { JWT_SECRET_FILE: `${dir}/secret` },
            { JWT_ENABLED: 'false' },
            { JWT_ENABLED: 'off' },
            { QUEEN_NGINX: 'false' },
        ].map((env) => ({ QUEEN_BIND: '0.0.0.0', ...env }));
        for (const env of [...loopback, ...open]) {
            assert.deepEqual(check(env), { status: 0, text: "database: libpq's default\n" }, JSON.stringify(env));
        }
    });

    it('says when JWT_ENABLED=false outweighs a key', () => {
        assert.match(check({ JWT_ENABLED: 'false', JWT_SECRET: SECRET }).text, /^warning: the key for tokens has no effect/m);
    });
});

describe('the shipped files', () => {
    const read = (file) => fs.readFileSync(`${checkout}/${file}`, 'utf8');

    it('start a container without tokens only on a port of 127.0.0.1', () => {
        const commands = ['README.md', 'docs/containers.md', 'docs/recipes/testing.md']
            .flatMap((page) => blocksOf(page))
            .flatMap(({ text }) => text.replaceAll('\\\n', '').match(/docker run .*-p .*/g) ?? []);
        assert.ok(commands.length > 0);
        for (const command of commands) {
            assert.match(command, /JWT_ENABLED=false/);
            assert.doesNotMatch(command, /-p (?!127\.0\.0\.1:)/);
        }
        assert.match(read('deploy/container/compose.yaml'), /JWT_ENABLED: 'false'\n +ports:\n +- 127\.0\.0\.1:6632:6632\n +\w/);
    });

    it('give Kubernetes a key, and turn tokens off nowhere else', () => {
        assert.match(read('deploy/container/kubernetes.yaml'), /--from-literal=JWT_SECRET=/);
        const { text } = outcome(['grep', '-rlE', '^[^#"]*JWT_ENABLED', '--exclude=*.md', `${checkout}/deploy`], {});
        assert.equal(text, `${checkout}/deploy/container/compose.yaml\n`);
    });

    it('let the example proxies listen on loopback', () => {
        for (const name of ['balancer', 'tenant-router']) {
            assert.deepEqual(read(`nginx/examples/${name}.conf`).match(/^ *listen [^;]*/gm), ['    listen 127.0.0.1:6632']);
        }
    });
});

describe('in a network of its own', { skip: outcome(['unshare', '--net', 'true'], {}).status !== 0 }, () => {
    let holder, instance;
    const inside = (command, env) => outcome(['nsenter', `--net=/proc/${holder.pid}/ns/net`, ...command], env);
    const queen = (command, env) => inside([SCRIPT, command], { ...instance.env, ...env });
    const addresses = () => inside(['ss', '-Hltn'], {}).text.match(/\S+(?=:\d+ )/g);
    const programs = () => fs.statSync(`${instance.runDir}/bin/queen-worker`).ctimeMs;
    const configure = (text) => fs.writeFileSync(`${dir}/queen.env`, text);

    before(async () => {
        holder = spawn('unshare', ['--net', 'sh', '-c', 'ip link set lo up && echo && exec cat'], { env: { PATH } });
        await once(holder.stdout, 'data');
        configure('');
        const env = { QUEEN_BIND: '', QUEEN_CONFIG: `${dir}/queen.env` };
        instance = await startInstance({ workers: 1, up: false, migrated: true, env });
    });
    after(async () => {
        await instance?.stop();
        holder.stdin.end();
    });

    it('queen platform and the image refuse to start, and make nothing', () => {
        const env = { QUEEN_RUN_DIR: `${dir}/run`, DATABASE_URL: `host=${dir}` };
        const defaults = `${checkout}/deploy/container/defaults.env`;
        const image = { QUEEN_CONFIG: `${dir}/image.env`, FILE_BUFFER_DIR: `${dir}/run/spool`, QUEEN_DATABASE_URL: `host=${dir}` };
        fs.copyFileSync(defaults, image.QUEEN_CONFIG);
        assertRefused(inside(['timeout', '20', SCRIPT, 'platform'], env));
        assertRefused(inside(['timeout', '20', SCRIPT, 'serve'], { ...env, ...image }), /JWT_ENABLED=false.*-p 127\.0\.0\.1:6632:6632/);
        assert.equal(fs.existsSync(env.QUEEN_RUN_DIR), false);
    });

    it('a worker refuses a FastCGI port beyond loopback without tokens', () => {
        const worker = ['timeout', '20', 'spawn-fcgi', '-n', '-p', '9632', '--', `${checkout}/build/bin/queen-worker`];
        const env = { QUEEN_RUN_DIR: fs.mkdtempSync(`${dir}/tcp`), QUEEN_NGINX: 'false', QUEEN_DATABASE_URL: `host=${dir}` };
        const result = inside(worker, env);
        outcome([`${checkout}/build/bin/queenctl`, 'shm-remove', '--force'], env);
        assertRefused(result, /0\.0\.0\.0:9632 .*JWT_ENABLED=false.*-a 127\.0\.0\.1/);
    });

    it('a checkout listens on 127.0.0.1', () => {
        assert.match(queen('up').text, /Queen is up/);
        assert.deepEqual(addresses(), ['127.0.0.1']);
    });

    it('queenctl check refuses such a FastCGI port, but only while the instance runs', (t) => {
        const record = `${instance.runDir}/listening`, recorded = fs.readFileSync(record);
        const check = (QUEEN_RUN_DIR) => outcome([`${instance.runDir}/bin/queenctl`, 'exec', 'env', `QUEEN_RUN_DIR=${QUEEN_RUN_DIR}`,
            `${instance.runDir}/bin/queenctl.program`, 'check', '--values-only'], {});
        t.after(() => fs.writeFileSync(record, recorded));
        for (const file of [record, `${dir}/listening`]) fs.writeFileSync(file, '0.0.0.0:9632\n');
        assertRefused(check(instance.runDir), /FastCGI port 0\.0\.0\.0:9632/);
        assert.equal(check(dir).status, 0);
    });

    it('make reload replaces nothing if the new check refuses a setting', (t) => {
        t.after(() => configure(''));
        const copied = programs();
        configure('JWT_ENABLED=true\n');
        // The instance does not have the variables of this command.
        assertRefused(queen('reload', { JWT_SECRET: SECRET }), /JWT_SECRET/);
        assert.equal(programs(), copied);
    });

    it('an upgrade does not silently leave the addresses that an earlier release took by default', () => {
        const file = `${instance.runDir}/nginx.conf`, copied = programs();
        const reason = /listened on all addresses.*QUEEN_BIND=127\.0\.0\.1.*QUEEN_BIND=0\.0\.0\.0/;
        fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replaceAll('listen 127.0.0.1:', 'listen '));
        assertRefused(queen('reload'), reason);
        assert.match(queen('down').text, /^stopped/);
        assertRefused(queen('up'), reason);
        assert.equal(programs(), copied);
    });

    it('a key opens other addresses, and its removal opens nothing', () => {
        const status = () => inside(['curl', '-so/dev/null', '-w%{http_code}', `${instance.url}/api/v1/resources/queues`], {}).text;
        queen('down');
        configure(`QUEEN_BIND=0.0.0.0\nJWT_SECRET=${SECRET}\n`);
        assert.match(queen('up').text, /Queen is up/);
        assert.deepEqual([addresses(), status()], [['0.0.0.0'], '401']);
        configure('QUEEN_BIND=0.0.0.0\n');
        assertRefused(inside([`${instance.runDir}/bin/queenctl`, 'reload'], {}));
        assert.equal(status(), '401');
        // A pool that has crashed starts its workers without a check.
        const worker = ['timeout', '20', 'spawn-fcgi', '-n', '-s', `${dir}/worker.sock`, '--', `${checkout}/build/bin/queen-worker`];
        assertRefused(inside(worker, instance.env));
        // The nginx that runs is still on all addresses.
        configure('');
        assertRefused(inside(worker, instance.env), /has required tokens, and now has no key/);
        for (const settings of ['', 'QUEEN_NGINX=false\nQUEEN_BIND=0.0.0.0\n']) {
            configure(`JWT_ENABLED=false\n${settings}`);
            assertRefused(inside(worker, instance.env), /running nginx still listens beyond loopback/);
        }
    });
});
