// Instances that take part in rollouts with plain HTTP calls: each reads one config, and reports what it did with it.
import { setTimeout } from 'node:timers/promises';
import type { Cluster } from './cluster';

const PAUSE_MS = 300;

export class Instances {
  /** The value of `items` that each instance was served, without repetitions. */
  readonly served = new Map<string, number[]>();
  /** Why the health check of an instance fails, by its id. */
  readonly failing = new Map<string, string>();
  /** The SDKs that instances name, by id. */
  readonly sdks = new Map<string, string>();
  /** Further members of reports, by id. */
  readonly extras = new Map<string, object>();
  /** While this is set, the instances read nothing, and go on reporting what they run. */
  isStuck = false;
  private loops: Promise<void>[] = [];
  private isStopped = false;

  /** Starts `web-1` and so on in the zones a and b. They read `limits`, and refuse more than 100 items. */
  async start(cluster: Cluster, root: string, count: number, environment = 'prod'): Promise<void> {
    const permissions = ['config:document:read', 'fleet:instance:report'];
    const { key } = await cluster.api('POST', `${root}/api-keys`, { name: 'web', permissions });
    for (let number = 1; number <= count; number += 1) {
      const step = this.player(`${cluster.url}/api/v1${root}/environments/${environment}`, key, number);
      await step();
      const loop = async () => {
        while (!this.isStopped) await step().then(() => setTimeout(PAUSE_MS));
      };
      this.loops.push(loop());
    }
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.loops);
  }

  /** The instances that were ever served this value. */
  reachedBy(items: number): string[] {
    return [...this.served].filter(([, values]) => values.includes(items)).map(([id]) => id);
  }

  private player(environment: string, key: string, number: number): () => Promise<void> {
    const id = `web-${number}`;
    const zone = number % 2 === 1 ? 'a' : 'b';
    const values = [] as number[];
    const headers = {
      Authorization: `Bearer ${key}`,
      'Content-Type': 'application/json',
      'Guardian-Instance': `"${id}";service="web";zone="${zone}"`,
    };
    const call = async (path: string, init = {}) => {
      const response = await fetch(environment + path, { headers, ...init });
      if (response.ok || [429, 503, 504].includes(response.status)) return response;
      throw new Error(`${id}: ${path}: ${response.status} ${await response.text()}`);
    };
    let running = { items: 0, change_request: undefined, revision: 0, since: 0 };
    this.served.set(id, values);
    const read = async () => {
      const response = await call('/configs/limits');
      const { content, change_request } = await response.json();
      if (!response.ok) return;
      if (values.at(-1) !== content.items) values.push(content.items);
      const since = change_request === running.change_request ? running.since : Date.now();
      running = {
        items: content.items,
        change_request,
        revision: Number(response.headers.get('guardian-revision')),
        since,
      };
    };
    return async () => {
      if (!this.isStuck) await read();
      const { items, change_request, revision, since } = running;
      const failure = this.failing.get(id);
      const reason = items > 100 ? `<b>${items}</b> items do not fit` : undefined;
      const body = JSON.stringify({
        labels: { service: 'web', zone },
        boot_id: 'first',
        sdk: this.sdks.get(id),
        keys: ['limits'],
        applied_revision: revision,
        health: { state: failure ? 'failing' : 'ok', reason: failure },
        changes: change_request
          ? [{ id: change_request, state: reason ? 'rejected' : 'applied', reason, proven_ms: Date.now() - since }]
          : [],
        rejected: reason && !change_request ? [{ key: 'limits', reason }] : [],
        ...this.extras.get(id),
      });
      await call(`/instances/${id}`, { method: 'PUT', body });
    };
  }
}
