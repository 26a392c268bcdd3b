/**
 * A rolling upgrade: all nodes of a running cluster restart with a new version, one after the other. The operator's own command restarts a
 * node. This package decides the order, and checks the cluster before each step. It never continues after a problem. A Kubernetes
 * rollout uses the same order and checks.
 */
package io.granary.tools.upgrade;
