/**
 * Replication: the log of changes, the replicas that read it, and the link of this node to its primary. No thread waits for another
 * node while it holds a slot's lock. Lengths and offsets that another node sends are always checked.
 *
 * <p>{@code Replication} knows whether the node is a primary or a replica, and of which primary. {@code Dataset} knows the
 * replication ID and offset of the data. The role, the replication ID and the current link change only with all locks held. So
 * a thread that holds any lock knows from which node the data receive changes. Each connection to a primary is a
 * {@code PrimaryLink} on an event loop that also serves clients. It begins with the replication handshake ({@code Handshake},
 * which does not use sockets itself). Then the replica receives a snapshot, if it needs a full sync, and after that the
 * replication stream.
 * <ul>
 * <li>The replica loads the snapshot into memory while it serves its old data. A thread reads the snapshot from a bounded pipe.
 *     The new data replace the old data when the snapshot is complete and its checksum is right. After any error, the old data
 *     stay. This needs memory for both. Without this room ({@code SyncCapacity}), the replica writes the snapshot to a
 *     file and checks it, and only then removes the old data and loads the file ({@code SnapshotIntake}). Meanwhile it claims the
 *     offset of the file, and a promotion waits. If the load fails, the replica reports that it has no data, and does not save.
 * <li>The stream is applied where its bytes arrive ({@code StreamApplication}), unit by unit: a request, or all from MULTI to
 *     EXEC. The unit's bytes go into the node's own log as they came, under the same locks. So offsets are the same along a
 *     chain, and a replica's replicas continue when it is promoted.
 * <li>A replica never skips a part of the stream. If a write is unknown to this node or fails, the replica closes the link
 *     before it applies the write, and logs the reason. It asks for the same write again at growing intervals, and then starts
 *     a full sync. It starts a full sync at once if a transaction has failed in the middle, or if it cannot parse the stream.
 * <li>A replica hides expired keys from clients, but does not remove them before the primary sends a DEL. Commands of the
 *     stream still see these keys. A writable replica removes only the expired keys that its own clients have written
 *     ({@code ReplicaExpiries}).
 * </ul>
 */
package io.granary.node.replication;
