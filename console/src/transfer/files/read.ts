// Reads a file that a user chose: one config, or an export of Guardian. The rules are those of the command line
// (docs/files.md), and its reader in crates/libs/user-files is the reference.
import type { Schemas } from '../../api/request';
import { decode } from './decode';
import { FileFault } from './fault';
import { VariableFault, readEnv, readProperties, type Flat, type Keeps } from './flat';
import { readJson } from './json';
import type { OpenValue } from './open';

const MIB = 1024 * 1024;
/** The server's limit of an export. */
const EXPORT_BYTES_MAX = 256 * MIB;
/** The server's limit of a whole transaction. */
const CONFIG_BYTES_MAX = 8 * MIB;
const EXPORT_START = /^\s*\{\s*"export"\s*:\s*\{[^\n]*"format"[^\n]*\n\s*\{\s*"(environment|schema|config|end)"/;
const TOML_FAULT =
  'The console does not read TOML. This command shows what the file would change. Run it again without --dry-run to save it.';

export interface ExportFile {
  text: string;
  header: Schemas['HeaderLine'];
  /** The configs by `ENVIRONMENT/KEY`. `line` has the exact text of the document. */
  configs: Map<string, { line: string; secrets: string[] }>;
}

/** One of `json`, `exported` and `fault`. */
export interface Reading extends Partial<Flat> {
  /** The values of YAML that are strings in `json`, until a schema gives their type. */
  open?: OpenValue[];
  exported?: ExportFile;
  fault?: string;
  /** Whether the fault is a `$NAME` in a `.env` file. */
  hasVariables?: boolean;
  /** Whether the fault is that only the command line reads the file. */
  isToml?: boolean;
}

function readExport(text: string): ExportFile {
  const configs: ExportFile['configs'] = new Map();
  let first: Schemas['ExportLine'] | undefined;
  let last: Schemas['ExportLine'] | undefined;
  for (const [at, line] of text.split('\n').entries()) {
    if (!line.trim()) continue;
    try {
      last = JSON.parse(line) as Schemas['ExportLine'];
    } catch {
      throw new FileFault('This line is cut off, or is not JSON. Export the file again.', at + 1);
    }
    first ??= last;
    if (last?.config)
      configs.set(`${last.config.environment}/${last.config.key}`, { line, secrets: last.config.secrets ?? [] });
  }
  if (!first?.export)
    throw new FileFault('This is not an export of Guardian, whose first line begins with {"export":.');
  if (!last?.end)
    throw new FileFault('The export is cut off: its last line, with the counts, is missing. Export it again.');
  return { text, header: first.export, configs };
}

function syntaxOf(name: string): string {
  const extension = /\.(jsonc?|ya?ml|toml|properties|env|ndjson|jsonl)$/i.exec(name)?.[1]?.toLowerCase();
  return extension ?? (/^\.env\./i.test(name) ? 'env' : '');
}

async function convert(file: File, keeps: Keeps): Promise<Reading> {
  const syntax = syntaxOf(file.name);
  if (file.size > EXPORT_BYTES_MAX) throw new FileFault('The file is larger than 256 MiB.');
  const bytes = await file.arrayBuffer().catch(() => {
    throw new FileFault('The browser cannot read it. If it is a folder, choose the files in it.');
  });
  const text = decode(new Uint8Array(bytes), syntax === 'properties');
  if (['ndjson', 'jsonl'].includes(syntax) || EXPORT_START.test(text.slice(0, 4096)))
    return { exported: readExport(text) };
  if (syntax === 'toml') return { fault: TOML_FAULT, isToml: true };
  if (!syntax)
    throw new FileFault(
      'The console reads files whose names end in .json, .yaml, .yml, .env, .properties or .ndjson. To store another file as it is, choose New config on the page Configs, and then Paste text.',
    );
  if (file.size > CONFIG_BYTES_MAX) throw new FileFault('The file is too large: a config has at most 1 MiB.');
  if (text.replace(/^\s*#.*$/gm, '').trim() === '{}') return { json: '{}' };
  if (syntax === 'env') return readEnv(text, keeps);
  if (syntax === 'properties') return readProperties(text, keeps);
  return syntax.startsWith('json') ? { json: readJson(text) } : (await import('./yaml')).readYaml(text);
}

export function readFile(file: File, keeps: Keeps = {}): Promise<Reading> {
  return convert(file, keeps).catch((error: Error) => ({
    fault: error instanceof RangeError ? 'The document is nested too deeply.' : error.message,
    hasVariables: error instanceof VariableFault,
  }));
}
