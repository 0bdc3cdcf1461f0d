// The job of README.md, with the types of openapi-typescript.

import createClient from "openapi-fetch";
import assert from "node:assert/strict";
import type { components, paths } from "./generated/api.js";

const baseUrl = process.env.GUARDIAN_URL!;
const project = process.env.GUARDIAN_PROJECT!;
const path = { project, environment: "default", key: "limits" };
const qa = { ...path, environment: "qa" };
const environment = "/api/v1/projects/{project}/environments/{environment}";
const config = `${environment}/configs/{key}` as const;

function data<T>(answer: { data?: T; error?: unknown }): T {
  assert.ok(answer.data !== undefined, JSON.stringify(answer.error));
  return answer.data;
}

const login = { email: process.env.GUARDIAN_EMAIL!, password: process.env.GUARDIAN_PASSWORD! };
const signIn = data(await createClient<paths>({ baseUrl }).POST("/api/v1/auth/login", { body: login }));
assert.ok("access_token" in signIn);
const client = createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${signIn.access_token}` } });
assert.ok("user" in data(await client.GET("/api/v1/auth/me")));

data(await client.POST("/api/v1/projects", { body: { name: project } }));
const schema = { name: "limits", schema: { properties: { max: { type: "integer" } } } };
data(await client.POST("/api/v1/projects/{project}/schemas", { params: { path }, body: schema }));

// Writes and their refusals.
const bound = { content: { min: 1, max: 20 }, schema: { name: "limits" } };
data(await client.PUT(config, { params: { path, header: { "If-None-Match": "*" } }, body: bound }));
const write = (version: string, max: unknown) =>
  client.PUT(config, { params: { path, header: { "If-Match": version } }, body: { content: { max } } });
data(await write('"1"', 30));
const conflict = (await write('"1"', 40)).error;
assert.deepEqual([conflict?.code, conflict?.current_version], ["version_conflict", 2]);
assert.equal((await write('"2"', "many")).error?.errors?.[0]?.pointer, "/max");

// Reads, the history and pages.
const read = await client.GET(config, { params: { path } });
assert.deepEqual(data(read).content, { max: 30 });
assert.equal(read.response.headers.get("ETag"), '"2"');
assert.equal(data(await client.GET(`${config}/history`, { params: { path } })).items.length, 2);
const current = { path, header: { "If-Match": '"2"' } };
data(await client.POST(`${config}/rollback`, { params: current, body: { to_version: 1 } }));

const query = { overwrite: true };
data(await client.PUT(config, { params: { path: { ...path, key: "other" }, query }, body: { content: true } }));
const keys: string[] = [];
let page_token = "";
do {
  const page: components["schemas"]["ConfigItemList"] = data(
    await client.GET(`${environment}/configs`, { params: { path, query: { page_size: 1, page_token } } }),
  );
  keys.push(...page.items.map((item) => item.key));
  page_token = page.next_page_token;
} while (page_token);
assert.deepEqual(keys, ["limits", "other"]);

// What is not set stays as it is.
const inheriting = { name: "qa", base: "default" };
data(await client.POST("/api/v1/projects/{project}/environments", { params: { path }, body: inheriting }));
const anyVersion = { path: qa, header: { "If-Match": "*" } };
data(await client.PATCH(environment, { params: anyVersion, body: { description: "live" } }));
data(await client.PUT(config, { params: { path: qa, query }, body: { content: { max: 2 }, mode: "merge" } }));
assert.deepEqual(data(await client.GET(config, { params: { path: qa } })).content, { min: 1, max: 2 });

const hook = { url: `${baseUrl}/healthz`, events: ["alert.*"], environments: ["qa"] };
const webhook = data(await client.POST("/api/v1/projects/{project}/webhooks", { params: { path }, body: hook })).id;
const paused = await client.PATCH("/api/v1/projects/{project}/webhooks/{webhook}", {
  params: { path: { project, webhook } },
  body: { enabled: false },
});
assert.deepEqual(data(paused).environments, ["qa"]);

// Change requests.
const submitted = await client.POST("/api/v1/projects/{project}/changes", {
  params: { path },
  body: {
    operations: [{ op: "put", environment: "default", key: "limits", expected_version: 3, content: { max: 50 } }],
    plan: { stages: [{ percent: 10, bake_seconds: 60 }] },
  },
});
assert.equal(data(submitted).plan?.stages[0]?.percent, 10);
const not_before = new Date(Date.now() + 3_600_000).toISOString();
const proposed = data(
  await client.PUT(config, {
    params: { path: { ...path, key: "other" }, query: { ...query, propose: true, not_before } },
    body: { content: false },
  }),
);
assert.ok("id" in proposed && proposed.id === 2);

// Files.
const file = data(await client.GET("/api/v1/projects/{project}/export", { params: { path }, parseAs: "text" }));
const copy = `${project}-copy`;
data(await client.POST("/api/v1/projects", { body: { name: copy } }));
const report = await client.POST("/api/v1/projects/{project}/import", {
  params: { path: { project: copy } },
  headers: { "Content-Type": "application/x-ndjson" },
  body: file,
  bodySerializer: (body) => body,
});
assert.equal(report.response.status, 200);
data(await client.GET(config, { params: { path: { ...qa, project: copy } } }));
