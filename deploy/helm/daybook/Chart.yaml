apiVersion: v2
name: daybook
description: A Daybook cluster, with its bookies, proxies, janitor and ZooKeeper ensemble
type: application
version: 0.2.0
appVersion: 0.1.0-SNAPSHOT
