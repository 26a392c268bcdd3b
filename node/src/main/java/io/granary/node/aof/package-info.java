/**
 * The append-only file: the replication log on disk. A thread reads the log like a replica and writes it to the current incremental
 * file. The base file is an ordinary snapshot. Event loops only do short writes to the file, and no other I/O. Except for DEBUG
 * LOADAOF, this package does no I/O while it holds a slot's lock. It never depends on the type of a value.
 *
 * <p>The append-only file is the replication log on disk ({@code node.aof}). {@code LogWriter} reads the log like a replica and
 * writes it to the current incremental file. It normally runs on the event loop whose clients wait for the write. During a
 * sync, and with {@code appendfsync always}, it runs on its own thread. Then one sync serves all clients that are writing
 * ({@code GroupCommit}). The base is an ordinary snapshot, as an RDB or as commands ({@code SnapshotWriter}); at the moment of
 * this snapshot, {@code LogWriter} starts a new incremental file. The format is that of Redis 7. Checksums and offsets are in
 * lines that Redis reads as comments ({@code persistence.aof}). With them, a restarted node restores its replication log, and
 * its replicas continue with a partial sync.
 *
 * <p>{@code AofState} is the state machine of the file: off, first base, on, ending. Each transition has one place in the order
 * of the log. Replies, WAITAOF, SHUTDOWN, CONFIG SET and INFO depend on this state, and the files follow it.
 *
 * <p>{@code ReplyGate} sends the reply to a write when the write lease is valid and the log up to this write is as safe as
 * configured: written to the file, or with {@code appendfsync always} also synced. A reply to a read waits in the same way if
 * the file does not have the last change of its keys yet ({@code ChangeEnds}). So no client learns a value that a crash takes
 * back. With {@code cluster-promise} it also waits until so many replicas have the write that no replica without
 * it can be elected ({@code StoredQuorum} and {@code Survey} in {@code gossip}, ADR 32). After a failed sync, the node no
 * longer relies on the file, and replaces it by a new base.
 */
package io.granary.node.aof;
