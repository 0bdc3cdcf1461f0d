// The job of ../README.md, with the client `typescript-fetch` of openapi-generator.

import assert from "node:assert/strict";
import * as guardian from "./generated";

const basePath = process.env.GUARDIAN_URL!;
const project = process.env.GUARDIAN_PROJECT!;
const limits = { project, environment: "default", key: "limits" };
const other = { ...limits, key: "other" };
const qa = { ...limits, environment: "qa" };

async function refusal(call: Promise<unknown>): Promise<guardian.Problem> {
  const error = await call.catch((error: unknown) => error);
  assert.ok(error instanceof guardian.ResponseError);
  return guardian.ProblemFromJSON(await error.response.json());
}

async function main() {
  const login = { email: process.env.GUARDIAN_EMAIL!, password: process.env.GUARDIAN_PASSWORD! };
  const signIn = await new guardian.AuthApi(new guardian.Configuration({ basePath })).login({ login });
  assert.ok("accessToken" in signIn);
  const settings = new guardian.Configuration({ basePath, accessToken: signIn.accessToken });
  assert.ok("user" in (await new guardian.AuthApi(settings).me()));

  const projects = new guardian.ProjectsApi(settings);
  const configs = new guardian.ConfigsApi(settings);
  await projects.createProject({ newProject: { name: project } });
  const newSchema = { name: "limits", schema: { properties: { max: { type: "integer" } } } };
  await new guardian.SchemasApi(settings).createSchema({ project, newSchema });

  // Writes and their refusals.
  const bound = { content: { min: 1, max: 20 }, schema: { name: "limits" } };
  await configs.putConfig({ ...limits, ifNoneMatch: "*", configPut: bound });
  const write = (ifMatch: string, max: unknown) =>
    configs.putConfig({ ...limits, ifMatch, configPut: { content: { max } } });
  await write('"1"', 30);
  const conflict = await refusal(write('"1"', 40));
  assert.deepEqual([conflict.code, conflict.currentVersion], ["version_conflict", 2]);
  assert.equal((await refusal(write('"2"', "many"))).errors?.[0].pointer, "/max");

  // Reads, the history and pages.
  const read = await configs.getConfigRaw(limits);
  assert.deepEqual((await read.value()).content, { max: 30 });
  assert.equal(read.raw.headers.get("ETag"), '"2"');
  assert.equal((await configs.listConfigHistory(limits)).items.length, 2);
  await configs.rollbackConfig({ ...limits, ifMatch: '"2"', rollback: { toVersion: 1 } });

  await configs.putConfig({ ...other, overwrite: true, configPut: { content: true } });
  const keys: string[] = [];
  let pageToken = "";
  do {
    const page = await configs.listConfigs({ project, environment: "default", pageSize: 1, pageToken });
    keys.push(...page.items.map((item) => item.key));
    pageToken = page.nextPageToken;
  } while (pageToken);
  assert.deepEqual(keys, ["limits", "other"]);

  // What is not set stays as it is.
  await projects.createEnvironment({ project, newEnvironment: { name: "qa", base: "default" } });
  await projects.updateEnvironment({ ...qa, ifMatch: "*", environmentChange: { description: "live" } });
  await configs.putConfig({ ...qa, overwrite: true, configPut: { content: { max: 2 }, mode: "merge" } });
  assert.deepEqual((await configs.getConfig(qa)).content, { min: 1, max: 2 });

  const webhooks = new guardian.WebhooksApi(settings);
  const newWebhook = { url: `${basePath}/healthz`, events: ["alert.*"], environments: ["qa"] };
  const webhook = (await webhooks.createWebhook({ project, newWebhook })).id;
  const paused = await webhooks.updateWebhook({ project, webhook, webhookChange: { enabled: false } });
  assert.deepEqual(paused.environments, ["qa"]);

  // Change requests.
  const submitted = await new guardian.ChangesApi(settings).submitChange({
    project,
    newChangeRequest: {
      operations: [{ op: "put", environment: "default", key: "limits", expectedVersion: 3, content: { max: 50 } }],
      plan: { stages: [{ percent: 10, bakeSeconds: 60 }] },
    },
  });
  assert.equal(submitted.plan?.stages[0].percent, 10);
  const notBefore = new Date(Date.now() + 3_600_000);
  const proposal = { ...other, overwrite: true, propose: true, notBefore, configPut: { content: false } };
  const { raw } = await configs.putConfigRaw(proposal);
  assert.equal(raw.status, 202);
  assert.equal(guardian.ChangeRequestFromJSON(await raw.json()).id, 2);

  // Files.
  const transfer = new guardian.TransferApi(settings);
  const copy = (await projects.createProject({ newProject: { name: `${project}-copy` } })).name;
  await transfer.importProject({ project: copy, body: await transfer.exportProject({ project }) });
  assert.deepEqual((await configs.getConfig({ ...qa, project: copy })).content, { min: 1, max: 2 });
}

void main();
