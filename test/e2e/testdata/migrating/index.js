// The app responds with the columns in columns.txt of one customer.
import {readFileSync} from 'node:fs'
import {createServer} from 'node:http'
import pg from 'pg'

const pool = new pg.Pool({connectionString: process.env.DATABASE_URL})
const query = `select ${readFileSync('columns.txt', 'utf8')} from customers where id = 7`
createServer((_, response) => pool.query(query).then(
  result => response.end(JSON.stringify(result.rows)),
  error => {
    console.error(error.message)
    response.writeHead(500).end()
  },
)).listen(process.env.PORT)
