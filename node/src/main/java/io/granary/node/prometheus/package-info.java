/**
 * What a node tells Prometheus: the fields of INFO, CLUSTER INFO, SLOWLOG and LATENCY under the names of redis_exporter, so
 * that dashboards and alerts made for it work. PROBLEMS and our own fields have names that begin with {@code granary_}. Measures nothing by
 * itself: except for the usage of each user, every number is in one of those replies. Source of the names:
 * github.com/oliver006/redis_exporter.
 */
package io.granary.node.prometheus;
