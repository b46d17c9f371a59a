// The release command tries each address in NOTIFY, and then runs migration.sql.
import {readFileSync} from 'node:fs'
import pg from 'pg'

for (const url of process.env.NOTIFY?.split(' ') ?? []) {
  console.log(await fetch(url, {signal: AbortSignal.timeout(5000)}).then(() => 'reached', () => 'missed'), url)
}
const client = new pg.Client(process.env.DATABASE_URL)
await client.connect()
const began = Date.now()
try {
  await client.query(readFileSync('migration.sql', 'utf8'))
  console.log(`migrated in ${Date.now() - began} ms`)
} catch (error) {
  console.error(`${error.message}: ${error.detail}`)
  process.exitCode = 1
}
await client.end()
