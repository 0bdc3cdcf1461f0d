// Instances that take part in rollouts with plain HTTP calls: each reads one config, and reports what it did with it.
import { setTimeout } from 'node:timers/promises';
import type { Cluster } from './cluster';

const [READ_MS, REPORT_MS] = [500, 10_000];

export class Instances {
  /** The value of `items` that each instance was served, without repetitions. */
  readonly served = new Map<string, number[]>();
  private loops: Promise<void>[] = [];
  private isStopped = false;

  /** Starts `web-1` and so on in the zones a and b. They read `limits` in `prod`, and refuse more than 100 items. */
  async start(cluster: Cluster, root: string, count: number): Promise<void> {
    const permissions = ['config:document:read', 'fleet:instance:report'];
    const { key } = await cluster.api('POST', `${root}/api-keys`, { name: 'web', permissions });
    for (let number = 1; number <= count; number += 1) {
      const step = this.player(`${cluster.url}/api/v1${root}/environments/prod`, key, number);
      await step();
      const loop = async () => {
        while (!this.isStopped) await step().then(() => setTimeout(READ_MS));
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
    const [id, zone, values] = [`web-${number}`, number % 2 === 1 ? 'a' : 'b', [] as number[]];
    const headers = {
      Authorization: `Bearer ${key}`,
      'Content-Type': 'application/json',
      'Guardian-Instance': `"${id}";zone="${zone}"`,
    };
    const call = async (path: string, init = {}) => {
      const response = await fetch(environment + path, { headers, ...init });
      if (response.ok || [429, 503, 504].includes(response.status)) return response;
      throw new Error(`${id}: ${path}: ${response.status} ${await response.text()}`);
    };
    let last = { body: '', at: 0 };
    this.served.set(id, values);
    return async () => {
      const response = await call('/configs/limits');
      const { content, change_request } = await response.json();
      if (!response.ok) return;
      if (values.at(-1) !== content.items) values.push(content.items);
      const reason = content.items > 100 ? `<b>${content.items}</b> items do not fit` : undefined;
      const body = JSON.stringify({
        labels: { zone },
        boot_id: 'first',
        keys: ['limits'],
        applied_revision: Number(response.headers.get('guardian-revision')),
        changes: change_request ? [{ id: change_request, state: reason ? 'rejected' : 'applied', reason }] : [],
        rejected: reason && !change_request ? [{ key: 'limits', reason }] : [],
      });
      if (body === last.body && Date.now() - last.at < REPORT_MS) return;
      if ((await call(`/instances/${id}`, { method: 'PUT', body })).ok) last = { body, at: Date.now() };
    };
  }
}
