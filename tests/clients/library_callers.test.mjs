// What the Python package owes to each of its callers. tests/libraries has the same for Node.
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { SECRET, sign } from '../lib/tokens.mjs';
import { pythonWith } from './venv.mjs';

const python = await pythonWith('django');
const tokenOf = (tenant, exp = 4e9) => sign({ role: 'read-write', tenant, exp });

describe('the callers of the Python package', { timeout: 600000 }, () => {
    const context = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } });

    function unittest(module, env) {
        const PYTHONPATH = `${checkout}/app/clients/python:${checkout}/tests/clients/libraries`;
        return run(python, ['-m', 'unittest', module], { env: { ...process.env, PYTHONPATH, QUEEN_URL: context.instance.url, ...env } });
    }

    it('passes test_client_methods.py', () => unittest('test_client_methods'));

    it('passes test_request_owners.py', async () => {
        const tenants = await Promise.all(Array.from({ length: 5 }, () => tokenOf(randomUUID())));
        const tenant = randomUUID();
        await unittest('test_request_owners', {
            TENANT_TOKENS: tenants.join(' '),
            EXPIRED_AND_VALID_TOKEN: `${await tokenOf(tenant, 1)} ${await tokenOf(tenant)}`,
        });
    });
});
