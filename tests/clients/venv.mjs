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

/* Resolves to Python 3.12 or later: the machine's, or else that of conda-forge if micromamba is there. */
export async function recentPython() {
    fs.mkdirSync(path.join(checkout, 'build/clients'), { recursive: true });
    const prefix = path.join(checkout, 'build/clients/python-3.13');
    return (await run('flock', [`${prefix}.lock`, 'sh', '-ec', `
        for python in "$1" python3 python3.14 python3.13 python3.12; do
            if "$python" -c 'import sys; sys.exit(sys.version_info < (3, 12))' 2>/dev/null; then command -v "$python"; exit; fi
        done
        if [ ! -e "$0/installed" ]; then
            command -v micromamba >/dev/null || exit 0
            rm -rf "$0"
            micromamba create --yes --quiet --no-pyc --prefix "$0" --override-channels --channel conda-forge python=3.13 >&2
            touch "$0/installed"
        fi
        echo "$0/bin/python"`, prefix, PYTHON])).trim() || undefined;
}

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
