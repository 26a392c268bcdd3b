/**
 * Lets nodes that are started with the same list of seeds form one cluster by themselves, and find each other again after their
 * addresses have changed. This package never decides about slots that have an owner. While the cluster forms, each node
 * changes only itself, with requests that an operator could send.
 *
 * <p>{@code FormationPlan} decides what to do, from the node's own view and the seeds' answers to CLUSTER NODES. The first seed
 * founds the cluster, but only when all seeds answer and are empty. A node takes its share of the slots only while no node knows an
 * owner of them (docs/internals/adr/0010). The same thread reconnects members whose address has changed.
 *
 * <p>{@code ReplicaPlacement} chooses the primaries of replicas, also for the subcommands of {@code granary}.
 * {@code PrimarySpread} keeps the primaries spread over machines and zones, also in clusters without seeds.
 */
package io.granary.node.formation;
