/**
 * The 32-bit MurmurHash3 of values as deterministic CBOR (RFC 8949 section 4.2.1). The bytes go straight into the hash,
 * without a buffer. Any change here moves users between variants.
 */

import { isObject } from '../json.js';
import { order } from './coercion.js';

/** The major types of CBOR. */
const UNSIGNED = 0;
const NEGATIVE = 1;
const TEXT = 3;
const ARRAY = 4;
const MAP = 5;

export class Hasher {
  static readonly #scratch = new Hasher();
  #hash = 0;
  /** The bytes that do not fill a word yet. */
  #tail = 0;
  #length = 0;

  /** The state after the first item of an array of two. */
  static ofPairWith(first: unknown): Hasher {
    const hasher = new Hasher();
    hasher.#addHead(ARRAY, 2);
    hasher.#add(first);
    return hasher;
  }

  /** The hash of the earlier bytes and a JSON value, as a signed integer, which needs no memory. The state stays. */
  hashWith(value: unknown): number {
    const copy = Hasher.#scratch;
    copy.#hash = this.#hash;
    copy.#tail = this.#tail;
    copy.#length = this.#length;
    if (typeof value === 'string') copy.#addText(value);
    else copy.#add(value);
    return finish(copy.#hash ^ scramble(copy.#tail) ^ copy.#length);
  }

  #add(value: unknown): void {
    if (typeof value === 'string') {
      this.#addText(value);
    } else if (typeof value === 'number') {
      this.#addNumber(value);
    } else if (Array.isArray(value)) {
      this.#addHead(ARRAY, value.length);
      for (const item of value) this.#add(item);
    } else if (isObject(value)) {
      const names = Object.keys(value).sort((a, b) => Buffer.byteLength(a) - Buffer.byteLength(b) || order(a, b));
      this.#addHead(MAP, names.length);
      for (const name of names) {
        this.#addText(name);
        this.#add(value[name]);
      }
    } else {
      this.#addByte(value === null ? 0xf6 : 0xf4 + Number(value));
    }
  }

  #addText(text: string): void {
    let bits = 0;
    for (let at = 0; at < text.length; at++) bits |= text.charCodeAt(at);
    if (bits < 0x80) {
      this.#addHead(TEXT, text.length);
      this.#addAscii(text);
    } else {
      this.#addHead(TEXT, Buffer.byteLength(text));
      this.#addBytes(Buffer.from(text));
    }
  }

  /** Nearly all time of a split is spent here, so it takes whole words where it can. */
  #addAscii(text: string): void {
    let at = 0;
    while (at < text.length && (this.#length & 3) !== 0) this.#addByte(text.charCodeAt(at++));
    for (; at + 4 <= text.length; at += 4) {
      const low = text.charCodeAt(at) | (text.charCodeAt(at + 1) << 8);
      this.#hash = mix(this.#hash, low | (text.charCodeAt(at + 2) << 16) | (text.charCodeAt(at + 3) << 24));
      this.#length += 4;
    }
    while (at < text.length) this.#addByte(text.charCodeAt(at++));
  }

  #addNumber(value: number): void {
    if (isWhole(value)) {
      if (value >= 0) this.#addHead(UNSIGNED, value);
      else this.#addLongHead(NEGATIVE, BigInt(-value) - 1n);
      return;
    }
    const half = halfPrecision(value);
    if (half !== undefined) return this.#addBytes(Buffer.of(0xf9, half >> 8, half & 0xff));
    const isSingle = Math.fround(value) === value;
    const bytes = Buffer.alloc(9, isSingle ? 0xfa : 0xfb);
    this.#addBytes(bytes.subarray(0, isSingle ? bytes.writeFloatBE(value, 1) : bytes.writeDoubleBE(value, 1)));
  }

  #addHead(majorType: number, argument: number): void {
    if (argument < 24) return this.#addByte((majorType << 5) | argument);
    if (argument >= 2 ** 32) return this.#addLongHead(majorType, BigInt(argument));
    const size = argument < 2 ** 8 ? 0 : argument < 2 ** 16 ? 1 : 2;
    this.#addByte((majorType << 5) | (24 + size));
    for (let shift = (8 << size) - 8; shift >= 0; shift -= 8) this.#addByte((argument >>> shift) & 0xff);
  }

  #addLongHead(majorType: number, argument: bigint): void {
    if (argument < 2 ** 32) return this.#addHead(majorType, Number(argument));
    const bytes = Buffer.alloc(9, (majorType << 5) | 27);
    bytes.writeBigUInt64BE(argument, 1);
    this.#addBytes(bytes);
  }

  #addBytes(bytes: Buffer): void {
    for (const byte of bytes) this.#addByte(byte);
  }

  #addByte(byte: number): void {
    this.#tail |= byte << ((this.#length & 3) << 3);
    if ((++this.#length & 3) !== 0) return;
    this.#hash = mix(this.#hash, this.#tail);
    this.#tail = 0;
  }
}

/** Whether CBOR has an integer for this number. */
export function isWhole(value: number): boolean {
  return Number.isInteger(value) && value >= -(2 ** 63) && value < 2 ** 64;
}

/** The bits of the 16-bit float with exactly this value: a multiple of 2^-24 with at most 11 significant bits. */
function halfPrecision(value: number): number | undefined {
  const sign = value < 0 ? 0x8000 : 0;
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 0x7e00 : sign | 0x7c00;
  const units = Math.abs(value) * 2 ** 24;
  if (!Number.isInteger(units) || units >= 2 ** 40) return undefined;
  const shift = Math.max(units.toString(2).length - 11, 0);
  return units % 2 ** shift === 0 ? sign | ((shift << 10) + units / 2 ** shift) : undefined;
}

function scramble(word: number): number {
  const product = Math.imul(word, 0xcc9e2d51);
  return Math.imul((product << 15) | (product >>> 17), 0x1b873593);
}

function mix(hash: number, word: number): number {
  const mixed = hash ^ scramble(word);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

function finish(hash: number): number {
  const first = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
