// Compiles the package when npm packs it or installs it from a path. In a fresh clone, it first installs the compiler.
// Node loads the CommonJS build, and bundlers the ES modules, by the condition `module`. Each does so for both `import`
// and `require`, so that a program never has two copies of the classes.

import { execFileSync, execSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';

const compiler = 'node_modules/typescript/bin/tsc';
// `npm pack` prints the name of its file to standard output.
const options = { stdio: ['ignore', process.stderr, process.stderr] };

if (!existsSync(compiler)) execSync('npm ci --prefix . --include dev --ignore-scripts --loglevel error', options);
rmSync('dist', { recursive: true, force: true });
execFileSync(process.execPath, [compiler], options);
execFileSync(process.execPath, [compiler, '--project', 'tsconfig.esm.json'], options);
writeFileSync('dist/esm/package.json', '{ "type": "module" }\n');
