// Package dotenv parses .env files. Its errors never include a line's content, which may be a secret.
package dotenv
