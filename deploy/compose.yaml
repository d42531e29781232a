# A cluster on one machine, with TLS and tokens: ./daybook package && docker compose -f deploy/compose.yaml up --wait
# The proxy is published at https://localhost:3180, for Kafka clients at localhost:9092, and its console at
# https://localhost:8080. See docs/operate/install.md.

name: daybook

x-daybook: &daybook
  # Only the service `secrets` builds the image.
  image: daybook:local
  pull_policy: never
  read_only: true
  tmpfs: /tmp:exec,mode=1777
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-health: &health
  test: [CMD, curl, -fsS, --cacert, /run/daybook/authority.pem, "https://localhost:8080/readyz"]
  interval: 5s
  timeout: 5s
  start_period: 5m

x-server: &server
  <<: *daybook
  restart: unless-stopped
  stop_grace_period: 90s
  healthcheck: *health
  depends_on:
    cluster: {condition: service_completed_successfully}

x-metadata: &metadata
  DAYBOOK_METADATA_URI: zk+hierarchical://zookeeper1;zookeeper2;zookeeper3/ledgers?credentials=/run/daybook/credentials
  DAYBOOK_METADATA_TLS_MODE: required
  DAYBOOK_METADATA_TLS_CERTIFICATE: /run/daybook/tls.pem
  DAYBOOK_METADATA_TLS_AUTHORITIES: /run/daybook/authority.pem

x-client: &client
  <<: *metadata
  DAYBOOK_CLIENT_TLS_MODE: required
  DAYBOOK_CLIENT_TLS_CERTIFICATE: /run/daybook/tls.pem
  DAYBOOK_CLIENT_TLS_AUTHORITIES: /run/daybook/authority.pem

# A member is healthy only in a quorum, so the members must not depend on each other.
x-zookeeper: &zookeeper
  <<: *server
  depends_on:
    secrets: {condition: service_completed_successfully}
  environment:
    DAYBOOK_ZOOKEEPER_DATA: /var/lib/daybook/zookeeper
    DAYBOOK_ZOOKEEPER_SERVERS: 1=zookeeper1,2=zookeeper2,3=zookeeper3
    DAYBOOK_ZOOKEEPER_BIND: 0.0.0.0
    DAYBOOK_ZOOKEEPER_TLS_CERTIFICATE: /run/daybook/tls.pem
    DAYBOOK_ZOOKEEPER_TLS_AUTHORITIES: /run/daybook/authority.pem
    DAYBOOK_ZOOKEEPER_ADMIN_BIND: 0.0.0.0
    DAYBOOK_ZOOKEEPER_ADMIN_PORT: 8080
    DAYBOOK_ZOOKEEPER_ADMIN_TLS: "true"

x-bookie: &bookie
  <<: *server
  environment:
    <<: *metadata
    DAYBOOK_BOOKIE_TLS_MODE: required
    DAYBOOK_BOOKIE_BIND: 0.0.0.0
    DAYBOOK_BOOKIE_TLS_CERTIFICATE: /run/daybook/tls.pem
    DAYBOOK_BOOKIE_TLS_AUTHORITIES: /run/daybook/authority.pem
    DAYBOOK_BOOKIE_ADMIN_BIND: 0.0.0.0
    DAYBOOK_BOOKIE_ADMIN_PORT: 8080
    DAYBOOK_BOOKIE_ADMIN_TLS: "true"

services:
  # Creates the keys, certificates and password that are missing, and copies to each service only its own. It runs as
  # root without capabilities, because root owns new volumes. The services read the files through their group.
  secrets:
    <<: *daybook
    build:
      context: ../dist/target/packages
      dockerfile: ../../../deploy/Dockerfile
    pull_policy: build
    user: "0:10001"
    network_mode: none
    working_dir: /authority
    entrypoint:
      - sh
      - -ec
      - |
        umask 077
        share() { install -C -m 0440 "$$1" "/services/$$2"; }
        certify() {
          file=tls/$$(echo "$${2%@*}" | tr / -).pem
          [ -f "$$file" ] || daybook tls init tls "$$2" --days 3650
          share "$$file" "$$1/tls.pem"
          share tls/authority.pem "$$1/authority.pem"
        }
        [ -f tokens.key ] || daybook access key tokens.key
        [ -s credentials ] || echo "daybook:$$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')" >credentials

        certify zookeeper zookeeper/ensemble@zookeeper1,zookeeper2,zookeeper3,localhost
        for n in 1 2 3; do certify bookie$$n bookie/b$$n@bookie$$n,localhost; done
        certify proxy proxy/p1@proxy,localhost,127.0.0.1
        certify janitor client/janitor
        certify admin client/admin
        for service in bookie1 bookie2 bookie3 proxy janitor admin; do share credentials $$service/credentials; done
        share tokens.key.pub proxy/tokens.key.pub
        share tokens.key admin/tokens.key
    volumes:
      - authority:/authority
      - zookeeper-secrets:/services/zookeeper
      - bookie1-secrets:/services/bookie1
      - bookie2-secrets:/services/bookie2
      - bookie3-secrets:/services/bookie3
      - proxy-secrets:/services/proxy
      - janitor-secrets:/services/janitor
      - admin-secrets:/services/admin

  zookeeper1:
    <<: *zookeeper
    command: zookeeper --set zookeeper.id=1
    volumes: ["zookeeper1:/var/lib/daybook", "zookeeper-secrets:/run/daybook:ro"]

  zookeeper2:
    <<: *zookeeper
    command: zookeeper --set zookeeper.id=2
    volumes: ["zookeeper2:/var/lib/daybook", "zookeeper-secrets:/run/daybook:ro"]

  zookeeper3:
    <<: *zookeeper
    command: zookeeper --set zookeeper.id=3
    volumes: ["zookeeper3:/var/lib/daybook", "zookeeper-secrets:/run/daybook:ro"]

  # Creates the cluster once. If ZooKeeper loses the metadata later, it must be restored, not created again.
  cluster:
    <<: *daybook
    entrypoint: [sh, -ec, "[ -e initialized ] || { daybook cluster init --acl; touch initialized; }"]
    environment: *client
    restart: on-failure
    depends_on:
      zookeeper1: {condition: service_healthy}
      zookeeper2: {condition: service_healthy}
      zookeeper3: {condition: service_healthy}
    volumes: ["admin:/var/lib/daybook", "admin-secrets:/run/daybook:ro"]

  bookie1:
    <<: *bookie
    command: bookie start --set bookie.advertised=bookie1
    volumes: ["bookie1:/var/lib/daybook", "bookie1-secrets:/run/daybook:ro"]

  bookie2:
    <<: *bookie
    command: bookie start --set bookie.advertised=bookie2
    volumes: ["bookie2:/var/lib/daybook", "bookie2-secrets:/run/daybook:ro"]

  bookie3:
    <<: *bookie
    command: bookie start --set bookie.advertised=bookie3
    volumes: ["bookie3:/var/lib/daybook", "bookie3-secrets:/run/daybook:ro"]

  proxy:
    <<: *server
    command: proxy start --set proxy.advertised=proxy
    environment:
      <<: *client
      DAYBOOK_PROXY_TOKENS_KEYS: /run/daybook/tokens.key.pub
      DAYBOOK_PROXY_BIND: 0.0.0.0
      DAYBOOK_PROXY_TLS_CERTIFICATE: /run/daybook/tls.pem
      DAYBOOK_PROXY_TLS_AUTHORITIES: /run/daybook/authority.pem
      DAYBOOK_PROXY_KAFKA_PORT: 9092
      # Kafka clients connect to this address. For clients in other containers, change it to proxy:9092.
      DAYBOOK_PROXY_KAFKA_ADVERTISED: localhost:9092
      DAYBOOK_PROXY_ADMIN_BIND: 0.0.0.0
      DAYBOOK_PROXY_ADMIN_PORT: 8080
      DAYBOOK_PROXY_ADMIN_TLS: "true"
    ports: ["127.0.0.1:3180:3180", "127.0.0.1:9092:9092", "127.0.0.1:8080:8080"]
    volumes: ["proxy-secrets:/run/daybook:ro"]

  # Applies retention and frees the space of deleted streams, also while the proxy is stopped.
  janitor:
    <<: *server
    command: cluster janitor
    environment:
      <<: *client
      DAYBOOK_JANITOR_ADMIN_PORT: 8080
    healthcheck:
      <<: *health
      test: [CMD, curl, -fsS, "http://127.0.0.1:8080/readyz"]
    volumes: ["janitor-secrets:/run/daybook:ro"]

  # Runs a command as the administrator: docker compose run --rm tools cluster status
  tools:
    <<: *daybook
    profiles: [tools]
    environment: *client
    volumes: ["admin:/var/lib/daybook", "admin-secrets:/run/daybook:ro"]

volumes:
  authority:
  admin:
  zookeeper1:
  zookeeper2:
  zookeeper3:
  bookie1:
  bookie2:
  bookie3:
  zookeeper-secrets:
  bookie1-secrets:
  bookie2-secrets:
  bookie3-secrets:
  proxy-secrets:
  janitor-secrets:
  admin-secrets:
