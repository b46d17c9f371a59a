// Counts visits in Valkey.
import { createServer } from 'node:http'
import Redis from 'ioredis'

const cache = new Redis(process.env.REDIS_URL)

const server = createServer(async (request, answer) => {
  if (request.headers['user-agent'] === 'paas-first-request') return answer.end() // not a visitor
  try {
    answer.end(`Visit ${await cache.incr('visits')}.\n`)
  } catch (error) {
    answer.writeHead(503).end(`${error.message}\n`)
  }
}).listen(process.env.PORT)
process.on('SIGTERM', () => server.close(() => cache.disconnect()))
