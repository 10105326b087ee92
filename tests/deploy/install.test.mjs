// make install, and the installed product: under its systemd units, and behind Debian's stock nginx.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { after, before, describe, it } from 'node:test';
import { checkout, freePort, run } from '../lib/instance.mjs';
import { until } from '../lib/queen.mjs';
import { sized } from '../lib/soak.mjs';
import { machineEnvironment } from './lib/machine.mjs';
import { assertRoundTrip, asUser, curl, isRoot, makeCertificate, scratchDirectory } from './lib/setup.mjs';

const SERVICES = ['postgres', 'migrate', 'flusher', 'keeper', 'workers', 'nginx']; // in the order of their start
const env = { PATH: `${process.env.PATH}:/usr/sbin` };
const make = (...args) => run('make', ['--no-print-directory', '-C', checkout, ...args], { env });
const install = (...args) => make('--old-file=all', 'install', ...args);

describe('an installed Queen', () => {
    const prefix = scratchDirectory();
    const units = `${prefix}/lib/systemd/system`, settings = `${prefix}/etc/queen/queen.env`, socket = `${prefix}/run/queen/worker.sock`;
    const queen = (command) => run(`${prefix}/bin/queen`, [command], { env });
    const directive = (service, name) => fs.readFileSync(`${units}/queen-${service}.service`, 'utf8').match(new RegExp(`^${name}=(.*)`, 'm'))?.[1];

    before(() => install(`PREFIX=${prefix}`));
    after(() => fs.rmSync(prefix, { recursive: true }));

    it('make prints short lines unless V=1', async () => {
        const target = [`BUILD=${prefix}/build`, '-B', `${prefix}/build/app/wire/hex.o`];
        assert.equal(await make(...target), '  compiling app/wire\n');
        assert.match(await make('V=1', ...target), /-Wall .* app\/wire\/hex\.c/);
    });

    it('running needs no test tools, and the package declares every library that the build needs', async () => {
        // With an empty package database, an ordinary user is told what is missing.
        // This user may be unable to run our Node and Python, so stand-ins pass for them.
        fs.mkdirSync(`${prefix}/languages`);
        for (const name of ['node', 'python3']) fs.symlinkSync('/bin/true', `${prefix}/languages/${name}`);
        const options = { env: { PATH: `${prefix}/languages:${env.PATH}`, DPKG_ADMINDIR: prefix }, cwd: '/', encoding: 'utf8', ...await asUser('nobody') };
        const input = fs.readFileSync(`${checkout}/deploy/install-dependencies.sh`);
        const missing = (purpose) => spawnSync('bash', ['-s', purpose], { ...options, input }).stderr;
        assert.match(missing('test'), /cmocka.*pgtap/);
        assert.match(missing('test'), /faketime.*shellcheck/);
        assert.match(missing('quick'), /cmocka.*pgtap/);
        assert.doesNotMatch(missing('quick'), /faketime|shellcheck|codesniffer/);
        assert.doesNotMatch(missing('run'), /cmocka|pgtap/);
        const declared = fs.readFileSync(`${checkout}/deploy/debian/control`, 'utf8');
        assert.deepEqual(missing('run').match(/\S+-dev/g).filter((name) => name !== 'libc6-dev' && !declared.includes(name)), []);
    });

    it('DESTDIR stays out of the files, and a second install keeps the settings', async () => {
        const stage = `${prefix}/stage`;
        fs.mkdirSync(`${stage}/etc/queen`, { recursive: true });
        fs.writeFileSync(`${stage}/etc/queen/queen.env`, 'QUEEN_WORKERS=3');
        await install(`DESTDIR=${stage}`);
        assert.equal(fs.readFileSync(`${stage}/etc/queen/queen.env`, 'utf8'), 'QUEEN_WORKERS=3');
        assert.match(fs.readFileSync(`${stage}/usr/local/lib/queen/defaults.env`, 'utf8'), /^QUEEN_RUN_DIR=\/var\/lib\/queen$/m);
        assert.equal(spawnSync('grep', ['-rF', stage, stage]).status, 1);
    });

    it('every program has --version and --help', async () => {
        for (const program of ['bin/queen', 'bin/queenctl', ...['worker', 'flusher', 'keeper', 'pool'].map((name) => `lib/queen/queen-${name}`)]) {
            assert.match(await run(`${prefix}/${program}`, ['--version']), /^queen\S* \d+\.\d+\.\d+\n$/);
            assert.match(await run(`${prefix}/${program}`, ['--help']), /settings/i);
            assert.equal(spawnSync(`${prefix}/${program}`, ['--nonsense']).status, 2);
        }
    });

    it('help and the HTTP commands work for a user who cannot read the settings', { skip: !isRoot }, async (t) => {
        const broker = http.createServer((_, response) => response.end('{"queues":[],"total":0}')).listen(0, '127.0.0.1');
        t.after(() => broker.close());
        await once(broker, 'listening');
        const options = { env: { ...env, QUEEN_PORT: broker.address().port }, cwd: '/', ...await asUser('nobody') };
        const queenctl = (...args) => run(`${prefix}/bin/queenctl`, args, options);
        await assert.rejects(queenctl('config'), /cannot read the settings file/);
        assert.match(await queenctl('doctor', '--help'), /^usage/);
        assert.match(await queenctl('queues', '--json'), /"queues"/);
    });

    it("queenctl's man page and completion cover its commands and options", async () => {
        const complete = async (...words) => (await run('bash', ['-c',
            'source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _queenctl "$1" "${@: -1}" "${@: -2:1}"; echo -n "${COMPREPLY[@]}"',
            `${prefix}/share/bash-completion/completions/queenctl`, `${prefix}/bin/queenctl`, ...words])).split(' ');
        assert.deepEqual(await complete('w'), ['workers', 'why', 'work']);
        assert.deepEqual(await complete('dlq', 're'), ['reasons', 'replay']);
        assert.deepEqual(await complete('tenant', 'i'), ['id']);
        assert.deepEqual(await complete('token', '--role', 'o'), ['operator']);
        assert.deepEqual(await complete('lag', '--w'), ['--watch']);
        const page = fs.readFileSync(`${prefix}/share/man/man1/queenctl.1`, 'utf8').replaceAll('\\-', '-');
        const help = await run(`${prefix}/bin/queenctl`, ['--help']);
        const expected = [...help.match(/--[a-z-]+/g), ...help.match(/(?<=^ {2})[a-z][a-z-]*/gm).map((name) => `\\fB${name}\\fR`)];
        assert.deepEqual(expected.filter((word) => !page.includes(word)), []);
    });

    it('systemd accepts the units, and rates the exposure of each below 3', async (t) => {
        const verified = spawnSync('systemd-analyze', ['verify', ...fs.readdirSync(units).map((name) => `${units}/${name}`)], { encoding: 'utf8' });
        assert.equal(verified.status, 0, verified.stderr);
        assert.doesNotMatch(verified.stderr, /queen/);
        for (const service of SERVICES) {
            const report = await run('systemd-analyze', ['security', '--offline=true', '--threshold=29', `${units}/queen-${service}.service`]);
            t.diagnostic(report.trim().split('\n').at(-1));
        }
    });

    it("the work unit runs the arguments of its instance's file, apart from the broker", async (t) => {
        assert.deepEqual(['User', 'PartOf', 'DynamicUser', 'KillMode', 'EnvironmentFile'].map((name) => directive('work@', name)),
            [undefined, undefined, 'yes', 'mixed', `${prefix}/etc/queen/work/%i.env`]);
        assert.match(directive('work@', 'After'), /nginx.service php8.2-fpm.service php8.4-fpm.service/);
        assert.deepEqual(['TimeoutStopFailureMode', 'WatchdogSignal'].map((name) => directive('work@', name)), ['abort', 'SIGTERM']);
        assert.ok(fs.statSync(`${prefix}/etc/queen/work`).isDirectory());
        const broker = http.createServer((_, response) => response.writeHead(401).end('{"error":"no token"}')).listen(0, '127.0.0.1');
        t.after(() => broker.close());
        await once(broker, 'listening');
        const ARGUMENTS = /ARGUMENTS=(.*)/.exec(fs.readFileSync(`${units}/queen-work@.service`, 'utf8'))[1];
        const options = { env: { ...env, ARGUMENTS, QUEENCTL_URL: `http://127.0.0.1:${broker.address().port}` }, cwd: '/', ...await asUser('nobody') };
        await assert.rejects(run('sh', ['-c', directive('work@', 'ExecStart')], options), /working on mail for the group senders.*no token/s);
    });

    it("the units' commands start, report readiness, serve, reload and stop", async () => {
        const port = await freePort(), user = await asUser('queen'), machine = await machineEnvironment(prefix, { cores: sized(6, 256), files: 20000 });
        fs.writeFileSync(settings, `QUEEN_PORT=${port}\n`);
        fs.mkdirSync(`${prefix}/run/queen`, { recursive: true });
        if (isRoot) fs.chownSync(`${prefix}/run/queen`, user.uid, user.gid);
        const NOTIFY_SOCKET = `${prefix}/run/queen/notify`, options = { env: { ...env, ...machine }, cwd: '/', ...user };
        const step = async (service, name) => directive(service, name) && run('sh', ['-c', directive(service, name).replace(/^\+/, '')], options);

        let notifications = '', log = '', stopping = false;
        const listener = spawn('systemd-socket-activate', ['--datagram', '--inetd', '-l', NOTIFY_SOCKET, 'sh', '-c', 'exec cat >&2'], options);
        listener.stderr.on('data', (data) => { notifications += data; });
        const running = new Map();
        const start = (service) => {
            const activator = service === 'workers' ? ['systemd-socket-activate', ...['NOTIFY_SOCKET', ...Object.keys(machine)].flatMap((name) => ['-E', name]), '-l', socket] : [];
            const [program, ...args] = [...activator, ...directive(service, 'ExecStart').split(' ')];
            const child = spawn(program, args, { ...options, env: { ...options.env, NOTIFY_SOCKET } });
            child.stderr.on('data', (data) => { log += data; });
            running.set(service, child);
            child.on('exit', (code) => code === 0 && !stopping && directive(service, 'Restart') === 'always' && start(service));
        };
        try {
            await until(() => fs.existsSync(NOTIFY_SOCKET), 'the notification socket');
            for (const service of SERVICES) {
                notifications = '';
                await step(service, 'ExecCondition');
                await step(service, 'ExecStartPre');
                if (directive(service, 'Type') === 'oneshot') await step(service, 'ExecStart');
                else start(service);
                if (service === 'workers') await until(() => fs.existsSync(socket), 'the socket'); // the first request starts them
                else if (directive(service, 'Type') === 'notify') await until(() => notifications.includes('READY=1'), `${service} is ready`, 90000);
                await step(service, 'ExecStartPost');
            }
            await assertRoundTrip(`http://127.0.0.1:${port}`, 'before');
            await until(() => notifications === `READY=1\nMAINPID=${running.get('workers').pid}`, 'the pool is ready');
            assert.equal((await curl(`http://127.0.0.2:${port}/health`)).status, 0, 'listens on 127.0.0.1 only');
            fs.appendFileSync(settings, 'QUEEN_WORKERS=2\n');
            assert.match(await step('workers', 'ExecReload'), /workers: 2 .*reloaded/s);
            await assertRoundTrip(`http://127.0.0.1:${port}`, 'after');
            assert.match(await run(`${prefix}/bin/queenctl`, ['status'], { env }), /worker +pid/);
            await assert.rejects(queen('purge'), /started another way/);
        } catch (error) {
            throw new Error(`${error.message}\n${log}`, { cause: error });
        } finally {
            stopping = true;
            listener.kill();
            for (const [service, child] of [...running].reverse()) {
                if (child.kill(directive(service, 'KillSignal'))) await once(child, 'exit');
            }
            await run(`${prefix}/bin/queenctl`, ['shm-remove', '--force'], { env });
            fs.rmSync(`${prefix}/run`, { recursive: true });
        }
        assert.deepEqual([...running.values()].map((child) => child.exitCode), [0, 0, 0, 0, 0]);
        fs.writeFileSync(settings, 'QUEEN_NGINX=off\nQUEEN_DATABASE_URL=host=/nowhere\n');
        for (const service of ['postgres', 'nginx']) await assert.rejects(step(service, 'ExecCondition'));
    });

    it("serves under a prefix of another site in Debian's stock nginx, with TLS and HTTP/2", { skip: !isRoot }, async () => {
        const site = `${prefix}/site`, port = await freePort(), url = `https://127.0.0.1:${port}`;
        for (const name of ['conf.d', 'sites-enabled']) fs.mkdirSync(`${site}/${name}`, { recursive: true });
        const { certificate, key } = await makeCertificate(site), trust = ['--cacert', certificate];
        fs.writeFileSync(`${site}/nginx.conf`, fs.readFileSync('/etc/nginx/nginx.conf', 'utf8')
            .replace(/\/etc\/nginx(?=\/conf\.d|\/sites-enabled)|\/var\/log\/nginx|\/run(?=\/nginx\.pid)/g, site));
        fs.symlinkSync(`${prefix}/share/queen/nginx/queen-http.conf`, `${site}/conf.d/queen-http.conf`);
        const oldHttp2 = /\/1\.(1\d|2[0-4])\./.test(spawnSync('nginx', ['-v'], { env, encoding: 'utf8' }).stderr);
        fs.writeFileSync(`${site}/sites-enabled/shop`, `server {
            listen 127.0.0.1:${port} ${oldHttp2 ? 'ssl http2' : 'ssl; http2 on'};
            ssl_certificate ${certificate};
            ssl_certificate_key ${key};
            client_body_temp_path ${site}/body;
            include /etc/nginx/fastcgi_params;
            set $queen_prefix /mq;
            location ^~ /mq/ {
                set $queen_slashes on;
                include ${prefix}/share/queen/nginx/location/api.conf;
                include ${prefix}/share/queen/nginx/location/defaults.conf;
                fastcgi_pass queen_workers;
                client_max_body_size 64m;
            }
            location = /mq/ { include ${prefix}/share/queen/nginx/location/dashboard.conf; }
            location ^~ /mq/dashboard/ { include ${prefix}/share/queen/nginx/location/dashboard.conf; }
            location / { return 200 shop; }
            location ~ \\.php$ { return 200 shop; }
            location ~ /\\. { deny all; }
            location = /health { fastcgi_pass unix:${socket}; }
        }`);
        fs.writeFileSync(`${site}/large`, JSON.stringify({ items: [{ queue: 'large', payload: 'x'.repeat(2 << 20) }] }));
        const pushLarge = () => curl(`${url}/mq/api/v1/push`, '-d', `@${site}/large`, ...trust);
        fs.writeFileSync(settings, 'QUEEN_NGINX=false\nQUEEN_SOCKET_GROUP=www-data\nQUEEN_WORKERS=1\n');
        const nginx = spawn('nginx', ['-e', 'stderr', '-c', `${site}/nginx.conf`, '-g', 'daemon off;'], { env, stdio: ['ignore', 'ignore', 'inherit'] });
        try {
            await until(async () => (await curl(url, ...trust)).status === 200, 'nginx');
            const refused = await pushLarge();
            assert.deepEqual([refused.status, refused.type, JSON.parse(refused.text).code], [503, 'application/json', 'unavailable']);

            assert.match(await queen('up'), /^Queen is up: FastCGI at .*\ndatabase: host=\S+\/var\/lib\/queen\/postgres .*private cluster/);
            assert.match(await queen('status'), /^nginx +your own/);
            for (const queue of ['a/b', 'a%2Fb', '.hidden', 'index.php']) await assertRoundTrip(`${url}/mq`, queue, ...trust);
            const large = await pushLarge();
            assert.deepEqual([large.status, large.version], [201, '2']);
            assert.match((await curl(`${url}/mq/`, ...trust)).text, /<title>Queen/);
            for (const file of ['pages/overview.js', 'libraries/chart.js']) {
                assert.equal((await curl(`${url}/mq/dashboard/${file}`, ...trust)).type, 'text/javascript');
            }
            for (const other of ['/', '/dashboard/main.js', '/api/v1/push', '/mqx/health', '/index.php']) assert.equal((await curl(url + other, ...trust)).text, 'shop');
            assert.match((await curl(`${url}/health`, ...trust)).text, /"healthy"/, 'with the stock fastcgi_params alone');

            const may = async (name, ...test) => spawnSync('test', test, await asUser(name)).status === 0;
            assert.deepEqual(fs.readdirSync(`${prefix}/run/queen`), ['worker.sock']);
            assert.equal(await may('www-data', '-w', socket), true);
            assert.equal(await may('nobody', '-w', socket), false);
            assert.equal(await may('www-data', '-x', `${prefix}/var/lib/queen`, '-o', '-r', settings), false);
        } finally {
            if (nginx.kill()) await once(nginx, 'exit');
            await queen('down');
        }
    });
});
