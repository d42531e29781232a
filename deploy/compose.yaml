# A trial cluster on one machine: ./daybook package && docker compose -f deploy/compose.yaml up
# Only the proxy is published, at http://127.0.0.1:3180.

x-daybook: &daybook
  image: daybook
  build:
    context: ../dist/target/packages
    dockerfile: ../../../deploy/Dockerfile
  environment:
    DAYBOOK_METADATA: zk+hierarchical://zookeeper:2181/ledgers
  read_only: true
  tmpfs: /tmp:exec,mode=1777
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 90s

x-bookie: &bookie
  <<: *daybook
  restart: on-failure
  depends_on:
    cluster: {condition: service_completed_successfully}

services:
  zookeeper:
    image: zookeeper:3.9
    volumes: ["zookeeper-data:/data", "zookeeper-log:/datalog"]

  cluster:
    <<: *daybook
    command: cluster init
    restart: on-failure
    depends_on: [zookeeper]

  bookie1:
    <<: *bookie
    command: bookie start --set bookie.bind=0.0.0.0 --set bookie.unsafe-plaintext=true --set bookie.advertised=bookie1
    volumes: ["bookie1:/var/lib/daybook"]

  bookie2:
    <<: *bookie
    command: bookie start --set bookie.bind=0.0.0.0 --set bookie.unsafe-plaintext=true --set bookie.advertised=bookie2
    volumes: ["bookie2:/var/lib/daybook"]

  bookie3:
    <<: *bookie
    command: bookie start --set bookie.bind=0.0.0.0 --set bookie.unsafe-plaintext=true --set bookie.advertised=bookie3
    volumes: ["bookie3:/var/lib/daybook"]

  proxy:
    <<: *bookie
    command: proxy start --set proxy.bind=0.0.0.0 --set proxy.unsafe-plaintext=true
    ports: ["127.0.0.1:3180:3180"]

volumes:
  zookeeper-data:
  zookeeper-log:
  bookie1:
  bookie2:
  bookie3:
