// A real cluster for the browser tests: `guardian dev` in a temporary folder, and its API.
import { expect } from '@playwright/test';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { reservePorts, type PortBlock } from './ports';

export const ROOT = resolve(import.meta.dirname, '../../..');
export const PROGRAM = process.env.GUARDIAN_BIN ?? join(ROOT, 'target/debug/guardian');

interface DevFile {
  nodes: { id: string; name: string; url: string; pid: number }[];
  api_key: string;
  admin: { email: string; password: string };
  console: string;
}

export class Cluster {
  readonly home = mkdtempSync(join(tmpdir(), 'guardian-console-'));
  readonly folder = join(this.home, 'data');
  /** The environment of the program. Its contexts stay in the temporary folder. */
  readonly env = {
    ...process.env,
    HOME: this.home,
    XDG_CONFIG_HOME: this.home,
    GUARDIAN__IDENTITY__BCRYPT_COST: '10',
    GUARDIAN__LIMITS__SIGN_IN_PER_MINUTE: '0',
  };
  dev!: DevFile;
  /** The URL of the node that serves the console, with its path prefix. */
  url = '';
  /** What `guardian dev` has printed. */
  output = '';
  private process?: ChildProcess;
  private ports?: PortBlock;

  /** The HTTP port of the first node. It is known before the start, and reserved until the cluster is removed. */
  async port(): Promise<number> {
    this.ports ??= await reservePorts();
    return this.ports.first;
  }

  /** Starts the cluster, or starts it again with its data. */
  async start(flags: string[] = []): Promise<this> {
    const file = join(this.folder, 'dev.json');
    const ports = existsSync(this.folder) ? [] : ['--port', String(await this.port())];
    rmSync(file, { force: true });
    const words = ['dev', '--data-dir', this.folder, '--die-with-parent', String(process.pid), ...ports, ...flags];
    const child = (this.process = spawn(PROGRAM, words, { env: this.env, stdio: ['ignore', 'pipe', 'pipe'] }));
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (this.output += text));
    await expect
      .poll(() => existsSync(file) || child.exitCode !== null, { timeout: 240_000, intervals: [100] })
      .toBe(true);
    expect(child.exitCode, this.output).toBeNull();
    this.dev = JSON.parse(readFileSync(file, 'utf8'));
    this.url = this.dev.console.replace(/\/ui\/.*/, '');
    return this;
  }

  /** Starts three nodes, of which none is meant to fail. A busy machine then causes no election. */
  startSteady(): Promise<this> {
    Object.assign(this.env, { GUARDIAN__RAFT__ELECTION_TIMEOUT_MS: '1500' });
    return this.start();
  }

  async stop(): Promise<void> {
    if (this.process?.exitCode === null && this.process.kill()) await once(this.process, 'exit');
  }

  async remove(): Promise<void> {
    await this.stop();
    this.ports?.release();
    rmSync(this.home, { recursive: true, force: true });
  }

  /** The body of a successful response, as text. A string as `body` is sent as it is. */
  async text(method: string, path: string, body?: unknown): Promise<string> {
    const response = await fetch(`${this.url}/api/v1${path}`, {
      method,
      headers: { Authorization: `Bearer ${this.dev.api_key}`, 'Content-Type': 'application/json' },
      body: typeof body === 'string' ? body : JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text;
  }

  async api(method: string, path: string, body?: unknown) {
    return JSON.parse((await this.text(method, path, body)) || 'null');
  }

  /** Reads a config of the demo, named as `ENVIRONMENT/KEY`. */
  get(name: string, query = '') {
    return this.api('GET', configPath(name) + query);
  }

  put(name: string, body: unknown) {
    return this.api('PUT', `${configPath(name)}?overwrite=true`, body);
  }

  /** Creates an editor of the demo's project, with the password of the administrator. */
  async addUser(email: string, name = 'Eve'): Promise<string> {
    const { id } = await this.api('POST', '/users', { email, name, password: this.dev.admin.password });
    await this.api('PUT', `/projects/shop/members/${id}`, { role: 'editor' });
    return id;
  }

  async leader(): Promise<DevFile['nodes'][number] | undefined> {
    const { leader_id } = await this.api('GET', '/cluster');
    return this.dev.nodes.find(({ id }) => String(id) === leader_id);
  }

  /** The node that serves the console. */
  get served(): DevFile['nodes'][number] {
    const node = this.dev.nodes.find(({ url }) => new URL(url).port === new URL(this.url).port);
    if (!node) throw new Error(`no node has the port of ${this.url}`);
    return node;
  }
}

export function configPath(name: string): string {
  return `/projects/shop/environments/${name.replace('/', '/configs/')}`;
}
