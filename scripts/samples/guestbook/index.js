// Keeps each visit in Postgres.
import { createServer } from 'node:http'
import pg from 'pg'

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL })
db.on('error', error => console.log('an idle connection ended:', error.message))
await db.query('create table if not exists visits (id serial primary key, path text not null)')

const server = createServer(async (request, answer) => {
  if (request.headers['user-agent'] === 'paas-first-request') return answer.end() // not a visitor
  try {
    await db.query('insert into visits (path) values ($1)', [request.url])
    const { rows } = await db.query('select count(*) from visits')
    answer.end(`You are guest ${rows[0].count}.\n`)
  } catch (error) {
    answer.writeHead(503).end(`${error.message}\n`)
  }
}).listen(process.env.PORT)
process.on('SIGTERM', () => server.close(() => db.end()))
