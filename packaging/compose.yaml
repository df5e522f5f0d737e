# Runs parley in a container that restarts with the host. See docs/operations/installation.md.
services:
  parley:
    image: parley
    container_name: parley
    build:
      context: ..
      dockerfile: packaging/Containerfile
    restart: unless-stopped
    init: true
    stop_grace_period: 40s
    logging:
      driver: json-file
      options: { max-size: 10m, max-file: "5" }
    ports: ["8080:8080"]
    environment:
      PARLEY_EDGE_PUBLIC_URL: http://127.0.0.1:8080 # the address in the login links
    volumes: ["parley:/data"]
    healthcheck: # podman does not store an image's HEALTHCHECK
      test: ["CMD", "parley", "cluster", "status"]
      start_period: 60s
volumes:
  parley:
    name: parley
