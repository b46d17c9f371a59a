// Package platform translates the config files of Fly, Railway, Render, Heroku, Vercel and Netlify into one Description. It
// names the keys that it does not translate. Package detect validates the values, and decides which of them apply.
package platform
