// queenctl check refuses what a start refuses, for the same reason.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, freePort } from '../lib/instance.mjs';
import { isRoot, makeCertificate, scratchDirectory } from './lib/setup.mjs';

describe('queenctl check', () => {
    const dir = scratchDirectory();
    const tls = (certificate, key) => ({ QUEEN_TLS_CERTIFICATE: `${dir}/${certificate}`, QUEEN_TLS_KEY: `${dir}/${key}` });
    const lowPortsAreFree = Number(fs.readFileSync('/proc/sys/net/ipv4/ip_unprivileged_port_start', 'utf8')) <= 80;
    let port;

    function command(program, args, settings) {
        const env = { PATH: process.env.PATH, QUEEN_RUN_DIR: `${dir}/run`, QUEEN_BIND: '127.0.0.1', QUEEN_PORT: port, ...settings };
        return spawnSync(`${checkout}/${program}`, args, { env, encoding: 'utf8' });
    }
    const check = (settings, ...options) => command('build/bin/queenctl', ['check', ...options], settings);

    before(async () => {
        port = await freePort();
        const { key } = await makeCertificate(dir);
        const other = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey, pem = { type: 'pkcs8', format: 'pem' };
        fs.writeFileSync(`${dir}/other.pem`, other.export(pem));
        fs.writeFileSync(`${dir}/locked.pem`, other.export({ ...pem, cipher: 'aes-128-cbc', passphrase: 'x' }));
        fs.writeFileSync(`${dir}/private.pem`, fs.readFileSync(key), { mode: isRoot ? 0o600 : 0 });
        fs.mkdirSync(`${dir}/open`);
        fs.chmodSync(`${dir}/open`, 0o777);
    });
    after(() => fs.rmSync(dir, { recursive: true }));

    for (const [settings, reason, skip = false] of [
        [{ QUEEN_PORT: 'abc' }, /QUEEN_PORT=abc: a port number/],
        [{ QUEEN_PORT: '65536' }, /QUEEN_PORT=65536: a port number/],
        [{ QUEEN_PORT: '80' }, /QUEEN_PORT=80: only root/, lowPortsAreFree],
        [{ QUEEN_BIND: '127.0.0.1; evil' }, /QUEEN_BIND=.*an address is needed/],
        [{ QUEEN_BIND: '127.0.0.1:80' }, /QUEEN_BIND=.*an address is needed/],
        [{ QUEEN_BIND: '192.0.2.1' }, /QUEEN_BIND=.*cannot listen there/],
        [{ QUEEN_WORKERS: 'two' }, /QUEEN_WORKERS=two/],
        [{ QUEEN_WORKERS: '5', QUEEN_WORKER_SLOTS: '4' }, /QUEEN_WORKERS=5: a number from 1 to 4/],
        [{ QUEEN_FRONT_MAX_REQUESTS: '65536' }, /QUEEN_FRONT_MAX_REQUESTS=65536/],
        [tls('missing.pem', 'key.pem'), /QUEEN_TLS_CERTIFICATE=.*No such file/],
        [tls('key.pem', 'key.pem'), /QUEEN_TLS_CERTIFICATE=.*a PEM certificate is needed/],
        [tls('certificate.pem', 'other.pem'), /QUEEN_TLS_KEY=.*own key/],
        [tls('certificate.pem', 'locked.pem'), /QUEEN_TLS_KEY=.*without a password/],
        [tls('certificate.pem', 'private.pem'), /QUEEN_TLS_KEY=.*Permission denied/],
        [tls('certificate.pem', 'a b.pem'), /QUEEN_TLS_KEY: an absolute path/],
        [{ QUEEN_TLS_CERTIFICATE: `${dir}/certificate.pem` }, /QUEEN_TLS_KEY=: TLS needs a file/],
        [{ QUEEN_LOG_FORMAT: 'xml' }, /QUEEN_LOG_FORMAT/],
        [{ QUEEN_LOG_OUTPUT: 'queen.log' }, /QUEEN_LOG_OUTPUT/],
        [{ QUEEN_LOG_OUTPUT: `${dir}/missing/queen.log` }, /QUEEN_LOG_OUTPUT: .*cannot open/],
        [{ QUEEN_SOCKET_GROUP: 'www-data' }, /QUEEN_SOCKET: an absolute path/],
        [{ QUEEN_SOCKET: `${dir}/run/worker.sock` }, /outside the run directory/],
        [{ QUEEN_SOCKET: `${dir}/${'a'.repeat(100)}` }, /at most 107 bytes/],
        [{ QUEEN_SOCKET: `${dir}/open/s`, QUEEN_SOCKET_GROUP: 'no-such-group' }, /QUEEN_SOCKET_GROUP=.*no such group/],
        [{ QUEEN_SOCKET: `${dir}/open/s`, QUEEN_SOCKET_GROUP: 'daemon' }, /must have that group and mode 2750/],
        [{ FILE_BUFFER_DIR: 'spool' }, /FILE_BUFFER_DIR=spool: an absolute path/],
        [{ FILE_BUFFER_DIR: '/proc/spool' }, /FILE_BUFFER_DIR=.*must be able to write/],
        [{ QUEEN_RUN_DIR: `${dir}/key.pem` }, /QUEEN_RUN_DIR=.*cannot make/],
        [{ QUEEN_DATABASE_URL: 'password=hunter2 nonsense' }, /QUEEN_DATABASE_URL cannot be parsed/],
        [{ QUEEN_DATABASE_URL: 'postgresql://q:hunter2@127.0.0.1:1/q?sslmode=yes' }, /QUEEN_DATABASE_URL: .*sslmode/],
        [{ QUEEN_DATABASE_URL: 'postgresql://q:hunter2@127.0.0.1:abc/q' }, /QUEEN_DATABASE_URL: .*port/],
    ]) {
        it(`and the start refuse ${JSON.stringify(settings).replaceAll(dir, '')}`, { skip }, () => {
            const refuses = ({ status, stderr }) => {
                assert.equal(status, 1);
                assert.match(stderr, reason);
                assert.doesNotMatch(stderr, /hunter2/);
            };
            refuses(check(settings));
            const started = command('deploy/queen.sh', ['up'], settings);
            if (started.status === 0) command('deploy/queen.sh', ['down'], settings);
            refuses(started);
            assert.equal(fs.existsSync(`${dir}/run`), false);
        });
    }

    it('accepts what a start accepts, and leaves nothing behind', () => {
        for (const settings of [
            tls('certificate.pem', 'key.pem'),
            { QUEEN_BIND: 'localhost', QUEEN_WORKERS: '02', QUEEN_LOG_OUTPUT: 'syslog', QUEEN_LOG_FORMAT: 'json' },
            { QUEEN_LOG_OUTPUT: `${dir}/open/queen.log`, FILE_BUFFER_DIR: `${dir}/open/a/b`, QUEEN_SOCKET: `${dir}/open/c/worker.sock` },
            { QUEEN_LOG_OUTPUT: `${dir}/run/log/all.log`, FILE_BUFFER_DIR: `${dir}/run/spool` },
            { QUEEN_NGINX: 'false', QUEEN_PORT: '80', ...tls('missing.pem', 'missing.pem') },
            { QUEEN_DATABASE_URL: 'postgresql://q@127.0.0.1:1,127.0.0.1:2/q?sslmode=verify-full&target_session_attrs=read-write' },
        ]) {
            const { status, stderr } = check(settings);
            assert.deepEqual([status, stderr], [0, ''], JSON.stringify(settings));
        }
        assert.deepEqual(fs.readdirSync(`${dir}/open`), []);
    });

    it('names the valid values, and the setting that takes a file', () => {
        const jwt = { JWT_ENABLED: 'true', JWT_ALGORITHM: 'RS256' };
        for (const [settings, code, advice] of [
            [{ DEFAULT_SUBSCRIPTION_MODE: 'nwe' }, 0, /^warning: DEFAULT_SUBSCRIPTION_MODE="nwe" is not all or new/],
            [{ QUEEN_CORS_ORIGINS: 'https://A.example:443/, https://b.example/c' }, 0, /^warning: QUEEN_CORS_ORIGINS: "https:..b.example.c" matches no page.*\n$/],
            ...['mq.example.com', 'https://', 'https://mq.example.com/?a', 'https://me:secret@mq.example.com'].map((url) => [{ QUEEN_SQS_URL: url }, 1, /QUEEN_SQS_URL: a URL such as/]),
            [{ QUEEN_SQS_URL: 'http://[::1]:8080/mq/' }, 0, /^$/],
            [{ ...jwt, JWT_PUBLIC_KEY: 'public' }, 1, /JWT_PUBLIC_KEY_FILE takes a file name/],
            [{ JWT_ENABLED: 'true', JWT_SECRET: '/run/secrets/a-secret-with-a-long-name' }, 1, /JWT_SECRET_FILE reads a file/],
            [{ QUEEN_ENCRYPTION_KEY: `${dir}/key.pem` }, 1, /QUEEN_ENCRYPTION_KEY_FILE reads a file/],
            [{ DEFAULT_SUBSCRIPTION_MODE: 'New-Only', JWT_ENABLED: 'true', JWT_SECRET: `/${'x'.repeat(42)}` }, 0, /^$/],
        ]) {
            const { status, stderr } = check(settings, '--values-only');
            assert.match(stderr, advice);
            assert.equal(status, code, stderr);
        }
    });

    it('leaves the host out with --values-only', () => {
        assert.equal(check(tls('missing.pem', 'key.pem'), '--values-only').status, 0);
        assert.equal(check({ QUEEN_PORT: 'abc' }, '--values-only').status, 1);
    });

    it("judges an installed Queen's files as its user, also for root", { skip: !isRoot }, () => {
        fs.copyFileSync(`${checkout}/build/bin/queenctl`, `${dir}/queenctl`);
        fs.writeFileSync(`${dir}/defaults.env`, `QUEEN_RUN_DIR=${dir}/run\nQUEEN_PRIVATE_CLUSTER=true\n`);
        fs.writeFileSync(`${dir}/secret`, 'x'.repeat(32), { mode: 0o600 });
        for (const [env, reason] of [
            [{ JWT_SECRET_FILE: `${dir}/secret` }, /as user \w+: JWT_SECRET_FILE.*Permission denied/],
            [{ FILE_BUFFER_DIR: `${dir}/spool` }, /FILE_BUFFER_DIR=.*must be able to write/],
            [{ QUEEN_RUN_DIR: dir }, /not empty and not a run directory/],
            [{ QUEEN_DATABSE_URL: 'x' }, /misspelled QUEEN_DATABASE_URL/],
        ]) {
            const { status, stderr } = spawnSync(`${dir}/queenctl`, ['check'], { env, encoding: 'utf8' });
            assert.equal(status, 1);
            assert.match(stderr, reason);
        }
    });
});
