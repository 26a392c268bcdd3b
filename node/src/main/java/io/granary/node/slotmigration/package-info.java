/**
 * Slot migrations: they move slots with all their data from one primary to another. The source sends a snapshot of the slots and
 * their changes in one stream, and the target applies it as its own changes. The gossip machine hands the slots over when the
 * target has all data. The target must never miss a write of a client, and no keys may remain on a node that does not own their
 * slot.
 *
 * <p>The source ({@code Export}, on its own thread) takes a snapshot of the slots, one slot after the other. It also sends the
 * changes of the slots that the snapshot has reached. It gets these changes from {@code Propagation} in {@code node.changes},
 * through which every change passes before it reaches the replication log. Records and changes are added to one queue with the
 * slot's lock held ({@code SlotExportQueue}), so they are always in the right order.
 *
 * <p>The target ({@code Import}) applies the stream as its own changes, so that its replicas have them. Until the target owns the
 * slots, it hides their keys from SCAN and similar walks, counts, expiry and eviction. Its replicas hide them, too ({@code
 * ImportedSlots}).
 *
 * <p>An error before the grant ends the move on both sides, and the target removes the keys that it has received. After the grant,
 * the source asks the target for the outcome until the target has claimed the slots or refused them for good ({@code GrantPoller}).
 * It continues to ask after a restart. The other primaries store the grant. If a replica is elected in place of the source or the
 * target, they tell it of the grant, and it finishes the hand-over ({@code RemoteGrants}, {@code HandOverRecovery}).
 * docs/internals/protocols/slot-hand-over.md has the details.
 */
package io.granary.node.slotmigration;
