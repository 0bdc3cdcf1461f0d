/** Asks all nodes at once for the stable configs that they have, for a start without a leader. */

import { setMaxListeners } from 'node:events';
import { EventParser } from './events.js';
import { messageOf } from './log.js';
import type { Settings } from './settings.js';
import { EMPTY_STATE, type State, StateBuilder } from './state.js';
import { patient, pause, within } from './time.js';
import type { Transport } from './transport.js';
import { openWatch, parseEvent } from './watch.js';

const ROUND_MS = 2000;

export interface StaleState {
  readonly node: string;
  readonly state: State;
}

export class StaleRound {
  /** The unmasked causes, by node. */
  readonly failures = new Map<string, string>();
  readonly #requests = new AbortController();

  constructor(
    private readonly settings: Settings,
    private readonly transport: Transport,
  ) {
    // Node warns of more than ten listeners, and each request adds one.
    setMaxListeners(Infinity, this.#requests.signal);
  }

  /** The state with the highest revision, and then with the fewest unreadable configs. It never fails. */
  async newest(roundMs = ROUND_MS): Promise<StaleState | undefined> {
    const answers: StaleState[] = [];
    const requests = this.settings.servers.map(async (node) => {
      try {
        answers.push({ node, state: await within(patient(roundMs), () => this.#read(node)) });
      } catch (error) {
        this.failures.set(node, messageOf(error));
      }
    });
    await Promise.all(requests);
    return answers.sort(({ state: a }, { state: b }) => b.revision - a.revision || a.errors.size - b.errors.size)[0];
  }

  /** Does the same in the last part of a time, unless the round is closed before. */
  async newestWithin(limitMs: number): Promise<StaleState | undefined> {
    const { signal } = this.#requests;
    const lastPartMs = Math.min(limitMs / 2, ROUND_MS);
    await pause(limitMs - lastPartMs, signal);
    return signal.aborted ? undefined : this.newest(lastPartMs);
  }

  close(): void {
    this.#requests.abort();
  }

  async #read(node: string): Promise<State> {
    const { signal } = this.#requests;
    const response = await openWatch(this.transport, node, { selection: this.settings, consistency: 'stale', signal });
    const parser = new EventParser();
    let builder: StateBuilder | undefined;

    for await (const chunk of response) {
      for (const { name, data } of parser.push(chunk as Buffer)) {
        if (name !== 'state') continue;
        const part = parseEvent(data);
        if (part.full === true) builder = new StateBuilder(EMPTY_STATE, true);
        if (!builder) throw new Error('the first state is not a full one');
        builder.add(part);
        if (part.more !== true) return { ...builder.build(part.revision), candidates: new Map() };
      }
    }
    throw new Error('the stream has ended');
  }
}
