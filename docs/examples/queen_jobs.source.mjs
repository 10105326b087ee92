// What the name queen-jobs stands for in this folder; see ../package.json.
export * from '../../app/clients/node/index.mjs';
