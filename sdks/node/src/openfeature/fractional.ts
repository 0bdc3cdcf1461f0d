/**
 * The operator `fractional` of flagd 0.19.3: the 32-bit MurmurHash3 of the value as deterministic CBOR (RFC 8949), scaled
 * to the sum of the weights. Any change here moves users between variants.
 */

import { isObject } from '../json.js';

const WEIGHT_MAX = 0x7fff_ffff;

export function fractional(operands: unknown[], flagKey: unknown, targetingKey: unknown): unknown {
  const [first = null, ...rest] = operands;
  if (Array.isArray(first)) return targetingKey ? choose([flagKey, targetingKey], operands) : null;
  return first === null ? null : choose(first, rest);
}

function choose(subject: unknown, given: unknown[]): unknown {
  const buckets = [];
  for (const bucket of given) {
    if (!Array.isArray(bucket) || bucket.length === 0 || isObject(bucket[0])) return null;
    const weight: unknown = bucket[1] ?? 1;
    if (typeof weight !== 'number' || !isWhole(weight)) return null;
    buckets.push({ result: bucket[0] as unknown, weight: Math.max(weight, 0) });
  }
  const total = buckets.reduce((sum, { weight }) => sum + weight, 0);
  if (total > WEIGHT_MAX) return null;
  let position = Number((BigInt(murmur3(encode(subject))) * BigInt(total)) >> 32n);
  for (const { result, weight } of buckets) {
    if (position < weight) return result;
    position -= weight;
  }
  return null;
}

function isWhole(value: number): boolean {
  return Number.isInteger(value) && value >= -(2 ** 63) && value < 2 ** 64;
}

function encode(value: unknown): Buffer {
  if (typeof value === 'boolean') return Buffer.of(value ? 0xf5 : 0xf4);
  if (typeof value === 'number') return encodeNumber(value);
  if (typeof value === 'string') return Buffer.concat([head(3, Buffer.byteLength(value)), Buffer.from(value)]);
  if (Array.isArray(value)) return Buffer.concat([head(4, value.length), ...value.map(encode)]);
  if (!isObject(value)) return Buffer.of(0xf6);
  const fields = Object.entries(value).map((field) => Buffer.concat(field.map(encode)));
  return Buffer.concat([head(5, fields.length), ...fields.sort((a, b) => a.compare(b))]);
}

function head(majorType: number, argument: number | bigint): Buffer {
  if (argument < 24) return Buffer.of((majorType << 5) | Number(argument));
  const length = [1, 2, 4].find((bytes) => argument < 256 ** bytes) ?? 8;
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(argument));
  return Buffer.of((majorType << 5) | (24 + Math.log2(length)), ...bytes.subarray(-length));
}

function encodeNumber(value: number): Buffer {
  if (isWhole(value)) return value >= 0 ? head(0, value) : head(1, BigInt(-value) - 1n);
  const half = halfPrecision(value);
  if (half !== undefined) return Buffer.of(0xf9, half >> 8, half & 0xff);
  const isSingle = Math.fround(value) === value;
  const bytes = Buffer.alloc(9, isSingle ? 0xfa : 0xfb);
  return bytes.subarray(0, isSingle ? bytes.writeFloatBE(value, 1) : bytes.writeDoubleBE(value, 1));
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

function murmur3(bytes: Buffer): number {
  const rotate = (word: number, bits: number) => (word << bits) | (word >>> (32 - bits));
  const scramble = (word: number) => Math.imul(rotate(Math.imul(word, 0xcc9e2d51), 15), 0x1b873593);
  const tail = bytes.length % 4;
  let hash = 0;
  for (let at = 0; at < bytes.length - tail; at += 4) {
    hash = Math.imul(rotate(hash ^ scramble(bytes.readInt32LE(at)), 13), 5) + 0xe6546b64;
  }
  if (tail > 0) hash ^= scramble(bytes.readUIntLE(bytes.length - tail, tail));
  hash ^= bytes.length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
