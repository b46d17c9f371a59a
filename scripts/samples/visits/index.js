// The app of docs/start/tutorial.md. It greets visitors, and counts them once it has a database.
import { createServer } from 'node:http'
import pg from 'pg'

const { PORT, DATABASE_URL, GREETING = 'Hello' } = process.env

const db = DATABASE_URL ? new pg.Pool({ connectionString: DATABASE_URL }) : null
db?.on('error', error => console.log('an idle connection ended:', error.message))
await db?.query('create table if not exists visits (id serial primary key)')

async function page() {
  if (!db) return `${GREETING}! There is no database yet.\n`
  const { rows } = await db.query('insert into visits default values returning id')
  return `${GREETING}! You are visitor ${rows[0].id}.\n`
}

const server = createServer(async (request, response) => {
  if (request.url === '/healthz') return response.end('ok\n')
  if (request.url !== '/') return response.writeHead(404).end('not found\n')
  if (request.method === 'HEAD') return response.end()
  try {
    response.end(await page())
  } catch (error) {
    response.writeHead(503).end(`${error.message}\n`)
  }
}).listen(PORT, () => console.log(`listening on port ${PORT}`))

process.on('SIGTERM', () => server.close(() => db?.end()))
