# Queen, PostgreSQL and a runner on one host. See docs/containers.md. In this directory:
#
#     grep -qs ^POSTGRES_PASSWORD= .env || printf '\nPOSTGRES_PASSWORD=%s\n' "$(openssl rand -hex 16)" >>.env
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
      # Only this computer reaches the port below. For another address, replace this line by a JWT_SECRET.
      JWT_ENABLED: 'false'
    ports:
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
      test: [CMD, queen, ready]
      interval: 10s
      timeout: 10s
      start_period: 60s

  # Posts the jobs of one queue to your application. It starts if .env has COMPOSE_PROFILES=runner.
  runner:
    profiles: [runner]
    image: queen
    pull_policy: never
    command:
      - queenctl
      - work
      - ${RUNNER_QUEUE:-mail}
      - --concurrency
      - ${RUNNER_CONCURRENCY:-10}
      - --post
      - ${RUNNER_URL:-http://host.docker.internal:8080/jobs/mail}
    environment:
      QUEENCTL_URL: http://queen:6632
      # Taken from .env if they are set there.
      QUEENCTL_TOKEN:
      QUEENCTL_WORK_SECRET:
    extra_hosts:
      - host.docker.internal:host-gateway
    depends_on:
      queen:
        condition: service_healthy
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    tmpfs:
      - /tmp:mode=1777
      - /var/lib/queen
    # Running jobs may finish in this time.
    stop_grace_period: 5m

  postgres:
    # The image's pg_dump must be at least this version.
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
