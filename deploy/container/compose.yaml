# Queen and PostgreSQL on one host. See docs/containers.md. In this directory:
#
#     echo "POSTGRES_PASSWORD=$(openssl rand -hex 16)" >.env
#     docker compose up --build
name: queen

services:
  queen:
    image: queen
    build:
      context: ../..
      dockerfile: deploy/container/Containerfile
    environment:
      QUEEN_DATABASE_URL: postgresql://queen@postgres/queen
      PGPASSWORD: ${POSTGRES_PASSWORD:?put POSTGRES_PASSWORD into .env}
    ports:
      # Set up authentication before you publish the port on other addresses.
      - 127.0.0.1:6632:6632
    depends_on:
      - postgres
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    tmpfs:
      - /tmp:mode=1777
    volumes:
      - spool:/var/lib/queen
    shm_size: 512mb
    ulimits:
      nofile: 20000
    stop_grace_period: 60s
    healthcheck:
      test: [CMD, queen, status]
      interval: 10s
      timeout: 10s
      start_period: 60s

  postgres:
    image: docker.io/library/postgres:17
    command: [postgres, -c, max_connections=200, -c, wal_compression=lz4, -c, min_wal_size=1GB, -c, max_wal_size=2GB]
    environment:
      POSTGRES_USER: queen
      POSTGRES_DB: queen
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?put POSTGRES_PASSWORD into .env}
    restart: unless-stopped
    volumes:
      - postgres:/var/lib/postgresql/data
    shm_size: 256mb
    stop_grace_period: 60s

volumes:
  spool:
  postgres:
