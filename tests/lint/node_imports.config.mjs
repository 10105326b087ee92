// dependency-cruiser's rules for the Node package: imports go one way, also those of types.
const PACKAGE = '^app/clients/node/';

/** A file may import from its own layer and from earlier ones. */
const LAYERS = [
    '(errors|types)\\.mjs',
    'http/',
    'client/',
    'execution/',
    'worker/',
    'tasks/',
    'testing/',
    'jobs\\.mjs',
    'fake_jobs\\.mjs',
    'index\\.mjs',
].map((layer) => PACKAGE + layer);

const layerRules = LAYERS.map((layer, index) => ({
    name: 'only-lower-layers',
    severity: 'error',
    from: { path: layer },
    to: { pathNot: LAYERS.slice(0, index + 1), dependencyTypesNot: ['core'] },
}));

export default {
    forbidden: [
        ...layerRules,
        { name: 'no-cycle', severity: 'error', from: {}, to: { circular: true } },
    ],
    options: { detectJSDocImports: true, parser: 'tsc' },
};
