// Compiles the package when npm packs it or installs it from a path. In a fresh clone, it first installs the compiler.
// There is one build, in CommonJS, so that `import` and `require` get the same classes.

import { execFileSync, execSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';

const compiler = 'node_modules/typescript/bin/tsc';
// `npm pack` prints the name of its file to standard output.
const options = { stdio: ['ignore', process.stderr, process.stderr] };

if (!existsSync(compiler)) execSync('npm ci --prefix . --include dev --ignore-scripts --loglevel error', options);
rmSync('dist', { recursive: true, force: true });
execFileSync(process.execPath, [compiler], options);
