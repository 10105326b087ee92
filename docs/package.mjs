// What the name queen-jobs stands for in the examples; see package.json.
export * from '../app/clients/node/index.mjs';
