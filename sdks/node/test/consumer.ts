// An application that prove.mjs compiles and runs against the installed package, as ESM and as CommonJS.

import { createServer } from 'node:http';
import { Server } from '@grpc/grpc-js';
import { OpenFeature } from '@openfeature/server-sdk';
import express from 'express';
import Fastify from 'fastify';
import {
  type Binding,
  contract,
  fakeGuardian,
  fastifyHook,
  type Flags,
  type Guardian,
  type GuardianClient,
} from 'guardian-config-sdk';
import { GuardianProvider } from 'guardian-config-sdk/openfeature';
import * as v from 'valibot';
import { z } from 'zod';

const Limits = z.object({ max: z.int(), tags: z.array(z.string()).default([]) });

export async function mistakes(guardian: Guardian) {
  const limits = (await guardian.bind('a', Limits)).get();
  // @ts-expect-error: a value is frozen
  limits.tags.push('new');
  // @ts-expect-error: the schema has no such field
  return limits.min;
}

export async function defaults(guardian: GuardianClient): Promise<Binding<{ max: number }>> {
  // @ts-expect-error: a default has the whole type of the schema's output
  await guardian.bind('a', Limits, { default: { max: 1 } });
  await guardian.atStart('a', Limits.optional(), { default: undefined });
  return guardian.bind('a', Limits, { default: { max: 1, tags: [] } });
}

interface User {
  plan: string;
}

export function flagTypes({ isOn, value }: Flags, user: User): [boolean, boolean, string, number] {
  // @ts-expect-error: a targeting key is a string
  isOn('a', { targetingKey: 7 });
  // @ts-expect-error: a context is an object
  isOn('a', 'ann');
  // @ts-expect-error: an object variant is frozen
  value('a', user, { tags: ['old'] }).tags.push('new');
  // @ts-expect-error: the result is not always the fallback
  value('a', user, 'red') satisfies 'red';
  return [isOn('a'), isOn('a', { targetingKey: 'ann', age: 7 }), value('a', null, 'red'), value('a', user, 1)];
}

async function main() {
  const guardian = await fakeGuardian({ a: { max: 1 }, flag: true });
  const bindings = [
    await guardian.bind('a', Limits),
    await guardian.bind('a', v.object({ max: v.number() })),
    await guardian.bind('a', async (document) => Limits.parseAsync(document)),
  ];
  const typed: Binding<{ max: number }>[] = bindings;
  express().use(guardian.middleware());
  Fastify().addHook('onRequest', fastifyHook(guardian));
  Fastify({ http2: true }).addHook('onRequest', fastifyHook(guardian));
  createServer(guardian.wrap((request, response) => response.end(request.url)));
  new Server({ interceptors: [guardian.grpcInterceptor()] });
  await OpenFeature.setProviderAndWait(new GuardianProvider(guardian));
  const flag = guardian.flags().isOn('flag') && (await OpenFeature.getClient().getBooleanValue('flag', false));
  console.log([...typed.map((binding) => binding.get().max), contract(Limits).type, flag].join());
}

void main();
