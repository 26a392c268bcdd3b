apiVersion: v2
name: granary
description: A Redis-compatible cache, three highly available nodes, or a sharded cluster
type: application
version: 0.8.0
appVersion: 0.8.0
keywords: [redis, valkey, cluster, cache]
