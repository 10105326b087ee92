// The shipped Compose file and Kubernetes manifests, parsed.
import fs from 'node:fs';
import { parse, parseAllDocuments } from 'yaml';
import { checkout } from '../lib/instance.mjs';

export const composeFile = `${checkout}/deploy/container/compose.yaml`;
export const manifestFile = `${checkout}/deploy/container/kubernetes.yaml`;

export const compose = parse(fs.readFileSync(composeFile, 'utf8'));
export const manifests = parseAllDocuments(fs.readFileSync(manifestFile, 'utf8')).map((document) => document.toJS());
export const pod = manifests.find(({ kind }) => kind === 'StatefulSet').spec.template.spec;
export const [podContainer] = pod.containers;
export const [runnerContainer] = manifests.find(({ kind }) => kind === 'Deployment').spec.template.spec.containers;
