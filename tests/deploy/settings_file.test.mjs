// Comments, encodings and other things that people leave in settings files and secret files.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import fs from 'node:fs';
import { after, describe, it } from 'node:test';
import { checkout, freePort, startInstance } from '../lib/instance.mjs';
import { curl, scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory(), file = `${dir}/queen.env`;
const SECRET = 'hunter2-'.repeat(4), BOM = '\ufeff';
const KUBERNETES = {
    QUEEN_PORT: 'tcp://10.0.0.1:6632', QUEEN_SERVICE_HOST: '10.0.0.1', QUEEN_SERVICE_PORT: '6632', QUEEN_SERVICE_PORT_HTTP: '6632',
    QUEEN_PORT_6632_TCP: 'tcp://10.0.0.1:6632', QUEEN_PORT_6632_TCP_PROTO: 'tcp', QUEEN_PORT_6632_TCP_PORT: '6632', QUEEN_PORT_6632_TCP_ADDR: '10.0.0.1',
    QUEEN_DATABASE_PORT: 'tcp://10.0.0.2:5432', QUEEN_DATABASE_SERVICE_HOST: '10.0.0.2', QUEEN_DATABASE_PORT_5432_TCP_ADDR: '10.0.0.2',
};
after(() => fs.rmSync(dir, { recursive: true }));

function queenctl(args, text, env = {}) {
    fs.writeFileSync(file, text);
    return spawnSync(`${checkout}/build/bin/queenctl`, args, { env: { QUEEN_CONFIG: file, ...env }, encoding: 'utf8' });
}
const check = (text, env) => queenctl(['check'], text, { QUEEN_BIND: '127.0.0.1', ...env });

function valueOf(name, text, env) {
    const { stdout, stderr } = queenctl(['exec', 'printenv', name], text, env);
    assert.equal(stderr, '');
    return stdout === '' ? undefined : stdout.slice(0, -1);
}

describe('the settings file', () => {
    it('ends a value at an unquoted " #"', () => {
        for (const [written, value] of [
            ['a # b', 'a'], ['a\t#b', 'a'], ['a b  # c # d', 'a b'], ['a#b', 'a#b'], ['#a', '#a'], ['"a # b"', 'a # b'], ["'a # b' # c", 'a # b'],
            ['"a" # say "b"', 'a'], ['"a"b"', 'a"b'], ['a\u00a0# b', 'a'],
            ["it's # so", "it's"], [' # a', undefined], ['# a', undefined], ['"" # a', undefined],
        ]) {
            assert.equal(valueOf('JWT_ISSUER', `JWT_ISSUER=${written}\n`), value, written);
        }
        assert.equal(check('JWT_ISSUER=a # b\nQUEEN_PORT=7000 # c\nJWT_ENABLED=false # d').stderr, '');
        assert.match(check('JWT_ISSUER=a# b').stderr, /line 1: JWT_ISSUER .* needs a space before the #/);
    });

    it('keeps " #" in a secret or connection string, and warns without showing it', () => {
        for (const name of ['JWT_SECRET', 'QUEEN_DATABASE_URL', 'PGPASSWORD']) {
            for (const [written, value] of [['hunter2 #x', 'hunter2 #x'], ['"hunter2" # "x"', 'hunter2" # "x']]) {
                assert.equal(valueOf(name, `${name}=${written}`), value);
                const { stderr } = check(`\n${name}=${written}`);
                assert.match(stderr, new RegExp(`warning: .*queen.env, line 2: ${name} keeps " #"`));
                assert.doesNotMatch(stderr, /hunter2/);
            }
        }
        const quoted = `JWT_ENABLED=true\nJWT_SECRET="${SECRET} #x" # note`;
        assert.deepEqual([valueOf('JWT_SECRET', quoted), check(quoted).stderr], [`${SECRET} #x`, '']);
        assert.equal(check('PGPASSWORD=a #b', { PGPASSWORD: 'other' }).stderr, '');
    });

    it('keeps the name of a directory that was made with its comment', () => {
        const line = `FILE_BUFFER_DIR=${dir}/spool # fast disk`;
        assert.equal(valueOf('FILE_BUFFER_DIR', line), `${dir}/spool`);
        fs.mkdirSync(`${dir}/spool # fast disk`);
        assert.equal(valueOf('FILE_BUFFER_DIR', line), `${dir}/spool # fast disk`);
        assert.match(check(line).stderr, /FILE_BUFFER_DIR keeps " #"/);
    });

    it('never makes a key of a comment', () => {
        for (const [text, reason] of [
            ['JWT_ENABLED=true\nJWT_SECRET=  # generate one', /line 2: JWT_SECRET is empty[^]*needs JWT_SECRET/],
            ['QUEEN_ENCRYPTION_KEY= # generate one', /QUEEN_ENCRYPTION_KEY has only a comment/],
        ]) {
            const { status, stderr } = check(text);
            assert.equal(status, 1);
            assert.match(stderr, reason);
        }
        assert.equal(check('QUEEN_ENCRYPTION_KEY= # from outside', { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) }).status, 0);
        assert.match(check('', { JWT_SECRET: '  # generate one' }).stderr, /JWT_SECRET looks like a comment/);
    });

    it('lets a later empty value clear an earlier one', () => {
        const text = 'JWT_SKIP_PATHS=/api/\nJWT_SKIP_PATHS=\n';
        assert.equal(valueOf('JWT_SKIP_PATHS', text), undefined);
        assert.equal(valueOf('JWT_SKIP_PATHS', `${text}JWT_SKIP_PATHS=/a`), '/a');
        assert.equal(valueOf('JWT_SKIP_PATHS', text, { JWT_SKIP_PATHS: '/b' }), '/b');
        assert.match(check(text).stderr, /line 2: JWT_SKIP_PATHS is empty, which clears/);
    });

    it("does not let an empty value clear an installed Queen's loopback address", () => {
        fs.copyFileSync(`${checkout}/build/bin/queenctl`, `${dir}/queenctl`);
        fs.writeFileSync(`${dir}/defaults.env`, `QUEEN_DEFAULT_CONFIG=${file}\nQUEEN_BIND=127.0.0.1\n`);
        fs.writeFileSync(file, 'QUEEN_BIND=0.0.0.0\nQUEEN_BIND=\n');
        assert.match(spawnSync(`${dir}/queenctl`, ['config'], { env: {}, encoding: 'utf8' }).stdout, /^QUEEN_BIND=127\.0\.0\.1$/m);
    });

    it('is read with a byte order mark and any line ending, and UTF-16 is named', () => {
        for (const text of [`${BOM}A=1`, `${BOM}# note\r\nA=1 # note\r\n`, '# note\rA=1\rB=2\r', `B=2\n${BOM}export\tA = '1'\t# note\n\0\0`]) {
            assert.equal(valueOf('A', text), '1', JSON.stringify(text));
        }
        const little = (text) => Buffer.from(text, 'utf16le');
        for (const text of [`${BOM}JWT_ENABLED=true\r\n`, 'JWT_ENABLED=true\n', '# note\nJWT_ENABLED=true\n']) {
            for (const bytes of [little(text), little(text).swap16(), Buffer.concat([Buffer.from('A=1\n'), little(text)])]) {
                const { status, stderr } = check(bytes);
                assert.equal(status, 1);
                assert.match(stderr, /queen\.env, line \d: the text is UTF-16/);
            }
        }
    });

    it('refuses a secret that is shell syntax, and names its line', () => {
        for (const written of ['$(openssl rand -hex 32)', '"$(cat /etc/hunter2)"', '`cat hunter2`', '${hunter2}']) {
            const { status, stderr } = check(`JWT_ENABLED=true\nJWT_SECRET=${written}`);
            assert.equal(status, 1);
            assert.match(stderr, /line 2: JWT_SECRET is taken literally[^]*JWT_SECRET is shell syntax/);
            assert.doesNotMatch(stderr, /hunter2/);
        }
    });

    it('carries a PEM key with escaped or real line breaks', () => {
        const pem = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' }), escaped = pem.replaceAll('\n', '\\n');
        assert.equal(valueOf('JWT_PUBLIC_KEY', `JWT_PUBLIC_KEY=${escaped} # note`), escaped);
        const text = `JWT_PUBLIC_KEY="${pem}" # note\nJWT_ENABLED=true\nJWT_ALGORITHM=EdDSA\n`;
        assert.equal(valueOf('JWT_PUBLIC_KEY', text), pem);
        for (const saved of [text, text.replaceAll('\n', '\r\n')]) assert.equal(check(saved).stderr, '');
        assert.match(check(`${text}wrong`).stderr, /line 7: expected NAME=value/);
        assert.match(check(`JWT_PUBLIC_KEY="${pem}\nJWT_ENABLED=true`).stderr, /line 1: .*closing quote/);
    });
});

describe('a secret file', () => {
    function checkWith(content) {
        fs.writeFileSync(`${dir}/secret`, content);
        return check(`JWT_ENABLED=true\nJWT_SECRET_FILE=${dir}/secret # note`);
    }

    it('causes a warning for stray bytes, but not for its last line break', () => {
        for (const end of ['', '\n', '\r\n']) assert.equal(checkWith(SECRET + end).stderr, '');
        for (const [content, named] of [
            [BOM + SECRET, 'a byte order mark'], [`${SECRET} \n`, 'white space'], [`\t${SECRET}`, 'white space'], [`"${SECRET}"`, 'quotes'],
            [`${SECRET}\n# note`, 'more than one line'], [`${SECRET}\u00a0`, 'an invisible character'], [`${SECRET}\x1a`, 'a control character'],
            [`$(echo ${SECRET})`, 'shell syntax'], [`JWT_SECRET=${SECRET}`, "the setting's name"],
        ]) {
            const { status, stderr } = checkWith(content);
            assert.equal(status, named === 'shell syntax' ? 1 : 0);
            assert.match(stderr, new RegExp(`^warning: JWT_SECRET_FILE: .* has ${named}`));
            assert.doesNotMatch(stderr, /hunter2/);
        }
    });

    it('is refused by name in UTF-16', () => assert.match(checkWith(Buffer.from(BOM + SECRET, 'utf16le')).stderr, /JWT_SECRET_FILE.*UTF-16/));
});

describe("Kubernetes's service variables", () => {
    it('are ignored without a warning, and the file can still set the port', () => {
        const { status, stderr } = queenctl(['check', '--new-cluster'], 'QUEEN_BIND=127.0.0.1', KUBERNETES);
        assert.deepEqual([status, stderr], [0, '']);
        assert.match(queenctl(['config'], '', KUBERNETES).stdout, /^QUEEN_PORT=6632$/m);
        assert.match(queenctl(['config'], 'QUEEN_PORT=7000', KUBERNETES).stdout, /^QUEEN_PORT=7000$/m);
    });
});

it('a comment opens no route and no origin, at the start or after a reload', { timeout: 120000 }, async (t) => {
    const port = await freePort(), lines = `${BOM}QUEEN_PORT=${port} # http\r\nJWT_ENABLED=true\r\n`;
    fs.writeFileSync(file, `${lines}JWT_SECRET=${SECRET}\r\nJWT_SKIP_PATHS=/api/v1/status # the rest of /api/ needs a token\r\n`);
    const env = { ...KUBERNETES, QUEEN_CONFIG: file, QUEEN_CORS_ORIGINS: 'https://a.example # not *' };
    const instance = await startInstance({ workers: 1, port, env, migrated: true });
    t.after(() => instance.stop());
    const statuses = () => Promise.all(['status', 'resources/queues'].map(async (route) => (await curl(`${instance.url}/api/v1/${route}`)).status));
    const allows = async (origin) => /allow-origin/i.test((await curl(`${instance.url}/health`, '-i', '-H', `Origin: ${origin}`)).text);
    assert.deepEqual(await statuses(), [200, 401]);
    assert.deepEqual([await allows('https://a.example'), await allows('https://b.example')], [true, false]);

    fs.writeFileSync(file, `${lines}JWT_SECRET= # generate one\n`);
    await assert.rejects(instance.queenctl('reload'), /line 3: JWT_SECRET is empty[^]*not reloaded/);
    fs.writeFileSync(file, `${lines}JWT_SECRET=${SECRET} # new\nJWT_SKIP_PATHS=/api/v1/status#not /api/\n`);
    assert.match(await instance.queenctl('reload'), /line 3: JWT_SECRET keeps " #"[^]*reloaded/);
    assert.deepEqual(await statuses(), [401, 401]);
    assert.doesNotMatch(instance.log('worker'), /hunter2|is not a setting/);
});
