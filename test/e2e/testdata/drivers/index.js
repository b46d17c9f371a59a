// Uses the linked MongoDB or MySQL. /add commits one order and rolls back another, /fill writes 240 MB in parallel.
import { randomBytes } from 'node:crypto'
import { createServer } from 'node:http'
import { MongoClient } from 'mongodb'
import { createPool } from 'mysql2/promise'

async function mongodb(url) {
  const client = await MongoClient.connect(url)
  const orders = client.db().collection('orders')
  return {
    count: () => orders.countDocuments(),
    write: rows => client.db().collection('filler').insertMany(rows.map(text => ({ text }))),
    add: () => client.withSession(async session => {
      await session.withTransaction(() => orders.insertOne({ note: 'café ☕' }, { session }))
      session.startTransaction()
      await orders.insertOne({ note: 'rolled back' }, { session })
      await session.abortTransaction()
    }),
  }
}

async function mysql(url) {
  const pool = createPool({ uri: url, connectionLimit: 40 })
  await pool.query('create table if not exists orders (id serial primary key, note text)')
  return {
    count: async () => (await pool.query('select count(*) n from orders'))[0][0].n,
    write: rows => pool.query('insert into filler (text) values ?', [rows.map(text => [text])]),
    add: async () => {
      const connection = await pool.getConnection()
      for (const end of ['commit', 'rollback']) {
        await connection.beginTransaction()
        await connection.execute('insert into orders (note) values (?)', ['café ☕'])
        await connection[end]()
      }
      connection.release()
    },
  }
}

const db = await (process.env.MONGODB_URI ? mongodb(process.env.MONGODB_URI) : mysql(process.env.DATABASE_URL))

async function fill() {
  await Promise.all(Array.from({ length: 40 }, async () => {
    for (let i = 0; i < 60; i++) await db.write(Array.from({ length: 50 }, () => randomBytes(1000).toString('hex')))
  }))
  console.log('filled')
}

createServer(async (request, response) => {
  try {
    if (request.url === '/add') await db.add()
    if (request.url === '/fill') fill().catch(error => console.log('fill failed:', error.message))
    response.end(`${await db.count()} orders\n`)
  } catch (error) {
    response.writeHead(503).end(`${error.message}\n`)
  }
}).listen(process.env.PORT)
process.on('SIGTERM', () => process.exit())
