// Repairs the app in the current directory through the tools of paas mcp, as a coding agent would.
// The arguments are the path of paas, and the configuration that "paas mcp install" has printed.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";

import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";
import { ErrorCode } from "@modelcontextprotocol/sdk/types.js";

const [command, configuration] = process.argv.slice(2);
const [server] = Object.values(JSON.parse(configuration).mcpServers);
const client = new Client({ name: "repair", version: "1" });
const strayOutput = [];
client.onerror = (error) => strayOutput.push(error); // a line on stdout that is not a message of the protocol
await client.connect(new StdioClientTransport({ ...server, command }));

/**
 * Calls a tool, and prints its result.
 * @param {string} name
 * @param {Record<string, unknown>} [args]
 * @returns {Promise<any>}
 */
async function call(name, args) {
  const { content, isError } = await client.callTool({ name, arguments: args });
  console.log(name, content[0].text);
  const result = JSON.parse(content[0].text);
  assert.equal(Boolean(isError), "error" in result);
  return result;
}

/**
 * Calls a tool that makes a change, and returns its outcome once that has ended.
 * @param {string} name
 * @param {Record<string, unknown>} [args]
 * @returns {Promise<any>}
 */
async function change(name, args) {
  let outcome = await call(name, args);
  while (outcome.state === "in_progress") {
    outcome = (await call("status", { app: outcome.app, wait: true })).last_operation;
  }
  return outcome;
}

const { tools } = await client.listTools();
console.log(`${tools.length} tools in ${JSON.stringify(tools).length} bytes`);
await assert.rejects(client.callTool({ name: "destroy" }), { code: ErrorCode.InvalidParams });
assert.ok((await client.callTool({ name: "scale", arguments: { replicas: "two" } })).isError);
assert.match((await call("help")).paragraphs[0], /Operating this app/);
assert.match((await call("help", { topic: "rollout.crashed" })).paragraphs.join(), /rollout\.crashed/);

// The Dockerfile copies a file that does not exist.
assert.equal((await change("deploy")).state, "failed");
let status = await call("status");
assert.match(status.failure.reason + status.untrusted_log, /prob\b/);
writeFileSync("Dockerfile", readFileSync("Dockerfile", "utf8").replace("COPY prob ", "COPY probe "));

// The app exits, because it lacks a variable.
assert.equal((await change("deploy")).error.code, "rollout.crashed");
status = await call("status");
assert.equal(status.failure.code, "rollout.crashed");
assert.ok(status.failure.hint && status.untrusted_log.some((line) => line.includes("API_KEY is not set")));
const [, variable] = status.fixes[0].commands.join().match(/--env (\w+)=/);
assert.equal((await change("config_set", { values: { [variable]: "marker-of-the-agent", GREETING: "first" } })).state, "succeeded");
const good = await change("deploy", { message: "Repair" });
assert.equal(good.state, "succeeded");
status = await call("status");
assert.deepEqual([status.health, status.failure, status.unavailable], ["healthy", undefined, undefined]);

assert.equal((await change("config_set", { values: { GREETING: "second" } })).state, "succeeded");
assert.equal((await change("rollback", { release: good.release })).state, "succeeded");
assert.equal((await change("scale", { replicas: 2 })).state, "succeeded");
assert.equal((await call("apps")).apps[0].healthy_replicas, "2 of 2");
assert.match((await call("releases")).releases[0].by, / via coder$/);
assert.match((await call("logs")).untrusted_log.join(), /probe starting/);
assert.ok(Array.isArray((await call("metrics", { since: "5m" })).series));

// A plan is applied only by its ID.
writeFileSync("compose.yaml", "name: tools\nservices:\n  worker:\n    build: .\n    environment: {API_KEY: none, PORT: 8080}\n");
const plan = await call("plan");
assert.equal((await call("apply", { plan_id: "0" })).error.code, "plan_stale");
assert.equal((await change("apply", { plan_id: plan.plan_id })).state, "succeeded");
assert.equal((await call("plan")).changed, false);

await client.close();
assert.deepEqual(strayOutput, []);
