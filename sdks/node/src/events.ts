/** Splits bytes into Server-Sent Events. */

const EVENT_LENGTH_MAX = 16 * 1024 * 1024;

export interface ServerEvent {
  name?: string;
  id?: string;
  data: string;
}

export class EventParser {
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  #event: ServerEvent = { data: '' };
  #line = '';
  #endedWithReturn = false;

  /** The events that these bytes complete. */
  *push(bytes: Uint8Array): Generator<ServerEvent> {
    const text = this.#decoder.decode(bytes, { stream: true });
    const pieces = text.slice(this.#endedWithReturn && text.startsWith('\n') ? 1 : 0).split(/\r\n|\r|\n/);
    this.#endedWithReturn = text.endsWith('\r');
    const rest = pieces.pop() ?? '';
    for (const piece of pieces) {
      const line = this.#line + piece;
      this.#line = '';
      const [, field, value = ''] = /^(event|id|data): ?(.*)$/s.exec(line) ?? [];
      if (field === 'event') this.#event.name = value;
      if (field === 'id') this.#event.id = value;
      if (field === 'data') this.#event.data += `${value}\n`;
      if (line === '') {
        if (this.#event.data) yield this.#event;
        this.#event = { data: '' };
      }
    }
    this.#line += rest;
    if (this.#line.length + this.#event.data.length > EVENT_LENGTH_MAX) throw new Error('an event is too long');
  }
}
