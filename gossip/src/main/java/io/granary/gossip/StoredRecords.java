package io.granary.gossip;

import java.util.List;

/**
 * What the nodes file says about in-sync sets.
 *
 * @param fence records of earlier terms are void
 * @param strictMark whether {@link Intact.Mark#SAVED} covers each confirmed write in a shard of any size; false in files up to release 0.7
 * @param author whether this node has proposed the record of its shard, and has been the primary since
 */
public record StoredRecords(long fence, Intact.Mark mark, boolean strictMark, boolean author, List<InSyncRecord> records) {}
