/**
 * The replicas that follow this node: how they attach, what they are sent, and what is known of how far they are.
 * What is sent is read from the log on the replica's own event loop; a replica that does not read is dropped, and
 * never makes a writer wait. Writers only slow down for a replica that advances, or for the disk ({@code WriteThrottle}).
 *
 * <p>The log ({@code ReplicationLog}) is a list of blocks outside the heap that all its readers share. A writer claims and
 * copies under a spin lock, with its slots' locks held; it never waits for a replica. A replica is a client whose session
 * carries the log from some point on ({@code ReplicaLink}). The event loop of the replica's connection reads the log and sends
 * it in rounds ({@code LogSender}). A batch of commands wakes this event loop at most once. The log keeps the entries that a
 * replica has not received, up to {@code client-output-buffer-limit replica}. Beyond this limit, the primary disconnects the
 * replica. The next time, the replica may be further behind, so that it does not need one full sync after the other
 * ({@code SlowReplicas}). Entries that take too much memory wait on disk ({@code UnsentLog}).
 *
 * <p>A full sync consists of a snapshot and an offset in the log, both taken at one moment with all locks held. Replicas that
 * wait for a full sync share it ({@code FullSyncs}). The primary sends the snapshot while it makes it, between two marks
 * ({@code StreamedSync}), or writes it to an unnamed temporary file first ({@code FiledSync}). If no replica is connected for
 * {@code repl-backlog-ttl}, the primary drops the log and its replication ID. A replica that asks for the old ID then needs a
 * full sync.
 *
 * <p>A client that says {@code REPLCONF backup 1} is a continuous backup. It gets what a replica gets, and its output has the same limits.
 * But it is no replica: it is not counted, not waited for and not shown ({@code ReplicaLinks}). A standby in another region also says
 * {@code REPLCONF distant 1}. It gets its snapshot from a file, and everything compressed ({@code Compression}).
 *
 * <p>While a command such as WAIT blocks, the further requests of its client wait, too ({@code Suspension.block}).
 */
package io.granary.node.replication.replicas;
