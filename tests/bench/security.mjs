// Throughput with RS256 tokens and tenancy, and with encryption, as ratios to an instance without them.
// The instances take turns, and each ratio is the median of its rounds. QUEEN_BENCH_SECONDS sets the
// length of a push run and QUEEN_BENCH_ROUNDS the number of rounds.
import { generateKeyPairSync, randomBytes, randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { sign } from '../lib/tokens.mjs';
import { configure, measure, onInstance } from './measure.mjs';
import { line, median, round, showRatio } from './report.mjs';

const seconds = Number(process.env.QUEEN_BENCH_SECONDS ?? 1);
const rounds = Number(process.env.QUEEN_BENCH_ROUNDS ?? 3);
const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });

const variants = [
    { name: 'off' },
    {
        name: 'RS256 and tenancy',
        wanted: '>= 0.9',
        env: { JWT_ENABLED: 'true', JWT_ALGORITHM: 'RS256', JWT_PUBLIC_KEY: publicKey.export({ type: 'spki', format: 'pem' }), JWT_TENANT_CLAIM: 'tenant' },
        options: { token: await sign({ role: 'read-write', sub: 'bench', tenant: randomUUID() }, { alg: 'RS256' }, privateKey) },
    },
    { name: 'encryption', wanted: '>= 0.8', env: { QUEEN_ENCRYPTION_KEY: randomBytes(32).toString('hex') }, queue: { encryptionEnabled: true } },
];

/* Pushes single messages, then pops and acknowledges them singly. Resolves to messages per second. */
async function turn(instance, variant, prefix) {
    if (variant.queue) await configure(instance, `${prefix}-0`, variant.queue);
    const common = { prefix, ...variant.options };
    const push = await measure(instance, { ...common, scenario: 'push', partitions: 100, seconds });
    const drain = await measure(instance, { ...common, scenario: 'drain', batch: 1, expect: push.load.loadgen.pushed, seconds: 2 * seconds, warmup: 0 });
    return { 'single pushes': push.load.push.msgs_per_s, 'pop + ack': drain.load.ack.msgs_per_s };
}

async function compare(instances) {
    const results = variants.map(() => []);
    for (let r = 0; r < rounds; r++) {
        for (const [i, variant] of variants.entries()) results[i].push(await turn(instances[i], variant, `round${r}`));
    }
    for (const load of Object.keys(results[0][0])) {
        for (const [i, { name, wanted }] of variants.entries()) {
            const rates = results[i].map((result) => result[load]);
            const ratio = median(rates.map((rate, r) => rate / results[0][r][load]));
            if (wanted) line('Security', ['load', 'feature', 'ratio', 'goal', 'msg/s'], [load, name, showRatio(ratio), wanted, round(median(rates))]);
        }
    }
}

function withInstances(started) {
    if (started.length === variants.length) return compare(started);
    return onInstance({ env: variants[started.length].env }, (instance) => withInstances([...started, instance]));
}

export const security = () => withInstances([]);

if (process.argv[1] === fileURLToPath(import.meta.url)) await security();
