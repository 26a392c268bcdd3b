/**
 * MIGRATE: sends keys to another server, which is the classic way to move a slot. All I/O happens on separate threads. No thread
 * may wait for another server while it holds a slot's lock, and no event loop may wait for one at all.
 *
 * <p>An operator's tool opens a slot on both sides (SETSLOT), sends its keys (MIGRATE) and names the new owner, as with Redis.
 * A primary sends SETSLOT to its replicas before it carries it out. So an open slot stays open after a failover. If the shard
 * at the other end of the move has a failover, the open slot refers to the new primary there. A tool sends SETSLOT five times
 * for each slot. So the node writes the change to {@code nodes.conf} before the reply, but syncs the file only within a second.
 * MIGRATE ({@code node.keymigration}) does its I/O on its own threads. Writes to the slot wait meanwhile. The source removes a
 * key when the target and the target's replicas have it. It redirects clients to the target when its own replicas know that the
 * key has gone. If a node dies while a key is sent, both sides may have the key; then the value at the source counts. The new
 * owner claims the slot without asking another node. Until a majority knows of this claim, a replica that is elected in place
 * of the source may take the slot back. The slot is then open again, and the keys stay where they are
 * ({@code UnconfirmedClaims}). This also holds after a restart. A write quorum adds the waits and syncs of
 * docs/internals/protocols/move-key-by-key.md.
 *
 * <p>The event loops count the processor time of each slot ({@code SlotCounts}). This needs no further clock reading, because
 * each command reads the clock anyway.
 */
package io.granary.node.keymigration;
