/**
 * The I/O of the cluster: the sockets of the bus, the clock and the disk for the gossip machine, and the CLUSTER commands. The
 * gossip machine makes all decisions. The bus has its own thread. No command, snapshot or fsync may keep that thread from sending a
 * heartbeat.
 *
 * <p>A thread of its own carries out the outputs of the machine, and publishes an immutable {@code ClusterView} that every event
 * loop reads from one field (docs/internals/adr/0003). {@code ClusterReplication} carries out the machine's decisions about the role on
 * another thread: promote, follow, pause writes.
 */
package io.granary.node.cluster;
