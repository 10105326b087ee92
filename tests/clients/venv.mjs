// Python environments with pinned packages, cached under build/clients.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';

/* The system's Python is optimised. One that a version manager has compiled can take twice as long. */
const PYTHON = fs.existsSync('/usr/bin/python3') ? '/usr/bin/python3' : 'python3';

// Packages are installed without bytecode, so each module is compiled at its first import and then kept.
process.env.PYTHONPYCACHEPREFIX = path.join(checkout, 'build/clients/pycache');
delete process.env.PYTHONDONTWRITEBYTECODE;

/* Installs tests/clients/requirements/<name>.txt. Resolves to the path of the environment's python. */
export async function pythonWith(name) {
    const requirements = path.join(checkout, 'tests/clients/requirements', `${name}.txt`);
    const digest = createHash('sha256').update(fs.readFileSync(requirements)).digest('hex').slice(0, 12);
    const venv = path.join(checkout, 'build/clients', `${name}-${digest}`);
    fs.mkdirSync(path.dirname(venv), { recursive: true });
    // Test files run in parallel, and two may need the same environment.
    await run('flock', [`${venv}.lock`, 'sh', '-ec',
        '[ -e "$1/installed" ] || { "$3" -m venv --clear "$1"; "$1/bin/python" -m pip install --quiet --no-compile -r "$2"; touch "$1/installed"; }',
        'sh', venv, requirements, PYTHON]);
    return path.join(venv, 'bin/python');
}
