name: compose
services:
  web: &app
    image: old/shop:latest
    environment:
      DATABASE_URL: postgres://shop:${DB_PASSWORD}@db:5432/shop
      REDIS_URL: redis://:${KV_PASSWORD}@redis:6379
      GREETING: it's $$5
    volumes: [files:/files]
    depends_on: [db, redis]
    labels:
      traefik.http.routers.shop.rule: Host(`compose.example.test`)
      traefik.http.services.shop.loadbalancer.server.port: "8000"
  worker:
    <<: *app
    command: worker
    labels: {}
  db:
    image: old/postgres:17
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: "${DB_PASSWORD}", POSTGRES_DB: shop}
  redis:
    image: valkey/valkey:8
    command: valkey-server --requirepass ${KV_PASSWORD}
volumes:
  files:
