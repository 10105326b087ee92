// queen backup, queen restore and queenctl pg with connection parameters that have no environment variable.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { run, startInstance } from '../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { runScript } from './lib/script.mjs';
import { asUser, makeCertificate, scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory(), archive = `${dir}/queen.dump`, PASSWORD = " s3cret #='\\x";
let server, instance, owner, key;

/** Resolves to a URL whose client key needs that password. @param {string} name @param {string} password */
async function urlWithKey(name, password) {
    await run('openssl', ['pkey', '-in', key, '-aes256', '-passout', `pass:${password}`, '-out', `${dir}/${name}.key`]);
    fs.chmodSync(`${dir}/${name}.key`, 0o600);
    fs.chownSync(`${dir}/${name}.key`, owner.uid ?? -1, owner.gid ?? -1);
    return `${databaseUrl([server])}?sslmode=require&sslcert=${dir}/certificate.pem&sslkey=${dir}/${name}.key&sslpassword=${encodeURIComponent(password)}`;
}

/** As the key's owner, because libpq refuses another user's key. @param {string} url @param {string[]} args @param {NodeJS.ProcessEnv} [env] */
const ctl = (url, args, env) => run(`${instance.runDir}/bin/queenctl.program`, args,
    { ...owner, cwd: '/', env: { PATH: process.env.PATH, HOME: dir, QUEEN_RUN_DIR: instance.runDir, QUEEN_DATABASE_URL: url, ...env } });

before(async () => {
    const { certificate } = { key } = await makeCertificate(dir);
    owner = await asUser('queen');
    fs.chmodSync(key, 0o600);
    fs.chownSync(key, owner.uid ?? -1, owner.gid ?? -1);
    server = await startPostgres({ ssl: 'on', ssl_cert_file: certificate, ssl_key_file: key, ssl_ca_file: certificate });
    fs.writeFileSync(`${server.data}/pg_hba.conf`, 'hostssl all all 127.0.0.1/32 trust clientcert=verify-ca\n');
    await server.ctl('restart');
    instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: await urlWithKey('usual', PASSWORD) } });
    await instance.down();
});
after(async () => {
    await instance?.stop();
    await server?.remove();
    fs.rmSync(dir, { recursive: true });
});

it('backs up and restores with sslpassword', () => {
    const output = runScript(instance, 0, ['backup', archive]) + runScript(instance, 0, ['restore', archive]);
    assert.match(output, /backed up.*restored: /s);
    assert.doesNotMatch(output, /s3cret/);
});

it("reaches a client's children, and stays out of their arguments", async () => {
    const script = 'psql -XAtwc "select ssl from pg_stat_ssl where pid = pg_backend_pid()" </dev/null; cat /proc/$$/cmdline';
    const output = await ctl(instance.env.QUEEN_DATABASE_URL, ['pg', 'sh', '-c', script]);
    assert.match(output, /^t\n/);
    assert.doesNotMatch(output, /s3cret/);
});

it("takes such parameters from a service, and passes none of Queen's own defaults", async () => {
    const lines = ['[shop]', 'host=127.0.0.1', `port=${server.port}`, 'user=queen', 'dbname=postgres', `sslcert=${dir}/certificate.pem`,
        `sslkey=${dir}/usual.key`, `sslpassword=${PASSWORD}`, 'keepalives_idle=77'];
    fs.writeFileSync(`${dir}/services`, `${lines.join('\n')}\n`);
    const output = await ctl('service=shop', ['pg', 'sh', '-c', 'psql -XAtwc "select 1" </dev/null && cat "$PGSERVICEFILE"'], { PGSERVICEFILE: `${dir}/services` });
    assert.deepEqual(output.match(/^(1|keepalives.*|tcp_user_timeout.*)$/gm), ['1', 'keepalives_idle=77']);
});

it('refuses a value that the tools cannot be given, and doctor says so', async () => {
    const cause = /sslpassword in QUEEN_DATABASE_URL cannot be passed/;
    for (const password of ['s3cret ', 's3cret\nhost=x']) {
        const url = await urlWithKey('odd', password), output = runScript(instance, 1, ['backup', archive], { QUEEN_DATABASE_URL: url });
        assert.match(output, cause);
        assert.doesNotMatch(output, /s3cret|writing/);
        assert.match(await ctl(url, ['doctor']).catch(({ message }) => message), new RegExp(`warning: backup: ${cause.source}`));
    }
});
