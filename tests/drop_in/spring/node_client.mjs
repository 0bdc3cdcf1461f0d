// Polls with cloud-config-client. Arguments: the folder with node_modules, and the URL. The API key is in the environment.
import { createRequire } from "node:module";
import process from "node:process";
import { setTimeout } from "node:timers/promises";

const [folder, endpoint] = process.argv.slice(2);
const client = createRequire(`${folder}/`)("cloud-config-client");
const auth = { user: "web", pass: process.env.API_KEY };

for (;;) {
  try {
    const config = await client.load({ endpoint, auth, name: "web", profiles: ["prod", "metrics"] });
    process.stdout.write(`value ${config.get("shop.greeting")}${config.get("shop.debug") ?? ""}\n`);
  } catch (error) {
    process.stdout.write(`failure ${error.message}\n`);
  }
  await setTimeout(100);
}
